/**
 * Checks the import rules in dependency-cruiser.cjs and explains each violation.
 * Usage: `node .ci/imports.mjs [directory]`. Tests pass a directory that contains deliberate violations.
 * Exits with 1 on a violation or if no module is found. Without a compatible TypeScript compiler, dependency-cruiser
 * finds no modules and reports success.
 */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import path from 'node:path'
import { cruise } from 'dependency-cruiser'
import extractTSConfig from 'dependency-cruiser/config-utl/extract-ts-config'

import { FOLDERS } from '../tools/build/bootstrap.mjs'
import { findFolderCycles } from './folder-cycles.mjs'

const { forbidden, options } = createRequire(import.meta.url)('./dependency-cruiser.cjs')
const root = path.resolve(process.argv[2] ?? path.join(import.meta.dirname, '..'))
process.chdir(root)

const folders = [...FOLDERS, 'test'].filter((folder) => existsSync(folder))
const { output } = await cruise(
  folders,
  { ...options, baseDir: root, ruleSet: { forbidden }, validate: true },
  {},
  { tsConfig: extractTSConfig(path.join(root, 'tsconfig.json')) },
)

const { modules, summary } = output
const comment = new Map(forbidden.map((rule) => [rule.name, rule.comment]))
for (const { rule, from, to, cycle } of summary.violations) {
  const route = cycle === undefined ? to : cycle.map((step) => step.name).join(' → ')
  console.log(`${rule.severity} ${rule.name}: ${from} → ${route}\n  ${comment.get(rule.name)}`)
}
const cycles = findFolderCycles(modules)
for (const { members, imports } of cycles)
  console.log(
    `error no-folder-cycles: ${members.join(' → ')}\n  ${imports.join('\n  ')}\n  These folders form an import cycle. Move one of the files to break it.`,
  )
console.log(`${summary.totalCruised} modules, ${summary.error + cycles.length} errors, ${summary.warn} warnings`)
if (summary.totalCruised === 0) console.log('error: no modules were found, so no rule was checked')
process.exitCode = summary.totalCruised === 0 || summary.error + cycles.length > 0 ? 1 : 0
