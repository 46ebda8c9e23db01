/** Checks the pinned state counts. Passes its arguments, such as `--budget 10m`, to each `zab explore`. */
import { checkCounts, largeCounts, smallCounts } from './counts.js'

process.exitCode = checkCounts([...smallCounts, ...largeCounts], process.argv.slice(2))
