// Sends the events of each run to a program that implements docs/node.md, and compares its effects.
// Exits with 0 if all runs match.
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { isDeepStrictEqual } from 'node:util'

const [command] = process.argv.slice(2)
if (command === undefined) {
  console.error("usage: node check.mjs './my-node'")
  process.exit(2)
}
const { vectors } = JSON.parse(readFileSync(new URL('steps.json', import.meta.url), 'utf8'))
const node = spawn(command, { shell: true, stdio: ['pipe', 'pipe', 'inherit'] })
node.stdin.on('error', () => undefined) // An early exit is detected when stdout ends.
const responses = createInterface({ input: node.stdout })[Symbol.asyncIterator]()

let different = 0
for (const { name, lines } of vectors)
  for (const [index, { event, effects }] of lines.entries()) {
    node.stdin.write(`${JSON.stringify(event)}\n`)
    const { value, done } = await responses.next()
    if (done) {
      console.error(`${name}, event ${index + 1}: the program exited without responding`)
      process.exit(1)
    }
    if (isDeepStrictEqual(JSON.parse(value), effects)) continue
    different += 1
    console.log(`${name}, event ${index + 1}: ${JSON.stringify(event)}`)
    console.log(`  expected: ${JSON.stringify(effects)}\n  received: ${value}`)
    break // Later effects depend on this step.
  }
node.kill()
console.log(`${vectors.length - different} of ${vectors.length} runs match`)
process.exit(different === 0 ? 0 : 1)
