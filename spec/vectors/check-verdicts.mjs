// Runs a checker on each case of a vector family. The checker must exit with 0 for a consistent case and 1 for a
// violation. This script exits with 0 if all verdicts match.
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const [family, command, part = ''] = process.argv.slice(2)
const verdictsFile = new URL(`${family}/verdicts.json`, import.meta.url)
if (!command?.includes('{files}') || !existsSync(verdictsFile)) {
  console.error("usage: node check-verdicts.mjs traces|directories 'my-checker {files}' [case name filter]")
  process.exit(2)
}
const verdicts = JSON.parse(readFileSync(verdictsFile, 'utf8')).verdicts.filter(({ name }) => name.includes(part))
if (verdicts.length === 0) {
  console.error(`no test case has ${part} in its name`)
  process.exit(2)
}
let different = 0
for (const { name, verdict, clauses } of verdicts) {
  const folder = fileURLToPath(new URL(`${family}/${name}/`, import.meta.url))
  const files = readdirSync(folder).map((file) => `'${folder}${file}'`)
  const { status } = spawnSync(command.replaceAll('{files}', files.join(' ')), { shell: true })
  const isSame = status === (verdict === 'Violation' ? 1 : 0)
  if (!isSame) different += 1
  console.log(`${isSame ? 'same' : `different (exit code ${status})`}: ${name} ${verdict} ${clauses.join(' ')}`)
}
process.exit(different === 0 ? 0 : 1)
