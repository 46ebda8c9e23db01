/**
 * Runs each exercise of docs/exercises.md in a copy of the sources. The paragraph "You should see" quotes the expected
 * output as inline code, and the actual output must contain every quote.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { catalogueIds } from '../../simulation/museum/catalogue.js'
import { FOLDERS } from '../../tools/build/bootstrap.mjs'
import { sharedDirectory } from '../support/ensemble.js'
import { sized } from '../support/campaign.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

interface Exercise {
  readonly title: string
  /** A replacement of one line in a file. */
  readonly change: { readonly file: string; readonly from: string; readonly to: string } | undefined
  readonly command: readonly string[]
  readonly expected: readonly string[]
  /** The paragraph "You should see", without the quotes. */
  readonly prose: string
}

const exercisesIn = (page: string): readonly Exercise[] =>
  page
    .split(/^## /m)
    .slice(1)
    .flatMap((section) => {
      const [, file, from = '', to = ''] = /^```diff\n--- (\S+)\n-(.*)\n\+(.*)\n```$/m.exec(section) ?? []
      const command = /^```sh\nnpm run zab -- (.*)\n```$/m.exec(section)?.[1] ?? ''
      const paragraph = /^You should see [^]*?\n\n/m.exec(section)?.[0]
      if (paragraph === undefined) return []
      return {
        title: section.split('\n', 1)[0] ?? '',
        change: file === undefined ? undefined : { file, from, to },
        command: Array.from(command.matchAll(/"([^"]*)"|(\S+)/g), ([, quoted, bare]) => quoted ?? bare ?? ''),
        expected: Array.from(paragraph.matchAll(/`([^`]+)`/g), ([, word]) => word ?? ''),
        prose: paragraph.replace(/`[^`]+`|\]\([^)]+\)/g, ''),
      }
    })

const copy = sharedDirectory()

// The copy has no .ci folder, so this test also fails if the build reads a file from there.
for (const part of [...FOLDERS, 'package.json', 'package-lock.json', 'tsconfig.json'])
  cpSync(join(root, part), join(copy, part), { recursive: true })
symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))

/** This is `npm run zab`. An edited guard may no longer type-check, and the build must accept it. */
const WITH_BUILD = ['tools/build/bootstrap.mjs', 'zab']
/** The other exercises save the time of a build. */
const FROM_SOURCE = ['node_modules/tsx/dist/cli.mjs', 'tools/cli/main.ts']

/** Applies the change, runs the command, reverts the change and returns the output. */
const run = ({ change, command }: Exercise): string => {
  const path = join(copy, change?.file ?? 'package.json')
  const text = readFileSync(path, 'utf8')
  if (change !== undefined) {
    expect(text.split('\n').filter((line) => line === change.from)).toHaveLength(1)
    writeFileSync(
      path,
      text.replace(`${change.from}\n`, () => `${change.to}\n`),
    )
  }
  const program = change?.file === 'src/core/rules.ts' ? WITH_BUILD : FROM_SOURCE
  const { stdout, stderr, error } = spawnSync(process.execPath, [...program, ...command], {
    cwd: copy,
    encoding: 'utf8',
    timeout: 240_000,
  })
  writeFileSync(path, text)
  // A timeout fails the test, even if the partial output matches.
  expect(error).toBeUndefined()
  return stdout + stderr
}

describe('exercises', () => {
  const page = readFileSync(join(root, 'docs/exercises.md'), 'utf8')
  const exercises = exercisesIn(page)

  it('every exercise has a command and expected output', () => {
    expect(exercises.length).toBeGreaterThanOrEqual(5)
    for (const { command, expected } of exercises)
      expect([command.length > 0, expected.length > 0]).toEqual([true, true])
  })

  it('quotes every server id, epoch and count, so that it is compared with the output', () => {
    const unquoted = exercises.flatMap(({ prose }) => prose.match(/(?<!exercise )\b\d+/g) ?? [])
    expect(unquoted).toEqual([])
  })

  it('states the number of bugs in the museum', () => {
    expect(page).toContain(`lists ${catalogueIds.length} bugs`)
  })

  it.each(sized(exercises.slice(1, 2), exercises))('$title', (exercise) => {
    // Ignore line wrapping.
    const output = run(exercise).replace(/\s+/g, ' ')
    expect(exercise.expected.filter((word) => !output.includes(word))).toEqual([])
  })

  it('the exploration in exercise 3 holds on the unmodified core', { tags: 'full' }, () => {
    const exercise = exercises[2] ?? expect.fail('exercise 3 is missing')
    const output = run({ ...exercise, change: undefined, command: [...exercise.command, '--json'] })
    expect(JSON.parse(/^\{.*/m.exec(output)?.[0] ?? output)).toMatchObject({ verdict: 'Held' })
  })
})
