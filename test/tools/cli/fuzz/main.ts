// Runs program.ts as a separate process.
import { zab } from './program.js'

process.exit(await zab(process.argv.slice(2)))
