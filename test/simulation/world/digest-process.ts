// Prints the digest of a simulation, for a test that compares two processes.
import { digestOf } from './digest.js'

process.stdout.write(`${digestOf(Number(process.argv[2]))}\n`)
