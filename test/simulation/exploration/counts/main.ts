/** Checks the pinned state counts. Passes its arguments, such as `--budget 10m`, to each `zab explore`. */
import { checkCounts, largeCounts, largeProgressCounts, smallCounts } from './counts.js'

const options = process.argv.slice(2)
process.exitCode =
  checkCounts([...smallCounts, ...largeCounts], options) ||
  checkCounts(largeProgressCounts, ['--progress', '--stops=0', ...options])
