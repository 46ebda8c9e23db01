/** `node --import` loads this file into a command. At the exit, it writes the command's cost to file descriptor 3. */
import { writeSync } from 'node:fs'
import { ownCost } from './cost.js'

process.on('exit', () => writeSync(3, JSON.stringify(ownCost())))
