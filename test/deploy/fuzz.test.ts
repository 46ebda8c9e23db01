/** Checks that the fuzzing workflow and the Kubernetes Job are valid YAML and use existing commands. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import * as t from 'io-ts'
import { describe, expect, it } from 'vitest'
import { parseDocument } from 'yaml'
import { addFuzz } from '../../tools/cli/commands/fuzz.js'
import { jsonOf } from '../support/json.js'

const read = (name: string): string => readFileSync(fileURLToPath(new URL(`../../${name}`, import.meta.url)), 'utf8')

const WORKFLOW = 'deploy/github-actions/zab-fuzz.yml'
const JOB = 'deploy/kubernetes/zab-fuzz-job.yaml'

const program = new Command('zab')
addFuzz(program, () => undefined)
const optionsOf = (name: string): readonly string[] =>
  program.commands.find((command) => command.name() === name)?.options.flatMap(({ long }) => long ?? []) ?? []

/** Returns the name and flags of each `zab fuzz` command, including multi-line commands. */
const commandsIn = (text: string): readonly (readonly string[])[] => {
  const joined = text.replaceAll(/^ *#.*\n/gm, '').replaceAll(/\n\s*(?=--)/g, ' ')
  return Array.from(joined.matchAll(/\bzab (?:-- )?(fuzz)\b(.*)/g)).map(([, name, rest]) => [
    name ?? '',
    ...Array.from((rest ?? '').matchAll(/--[a-z]+/g)).map(([flag]) => flag),
  ])
}

describe.each([WORKFLOW, JOB])('%s', (name) => {
  const text = read(name)

  it('the file is valid YAML', () => {
    expect(parseDocument(text).errors).toEqual([])
  })

  it('the file uses only existing commands and options', () => {
    const commands = commandsIn(text)
    expect(commands.length).toBeGreaterThan(0)
    for (const [command = '', ...flags] of commands)
      for (const flag of flags) expect(optionsOf(command), `${command} ${flag}`).toContain(flag)
    expect(commands.flat()).toContain('--shard')
  })

  it('the file uses only existing npm scripts', () => {
    const { scripts } = jsonOf(t.type({ scripts: t.record(t.string, t.string) }), read('package.json'))
    for (const [, script] of text.matchAll(/npm run -s ([a-z:]+)/g)) expect(Object.keys(scripts)).toContain(script)
  })
})

describe('the GitHub Actions workflow', () => {
  const text = read(WORKFLOW)

  it('passes the size of its matrix as the shard count', () => {
    const shards = /shard: \[([\d, ]+)\]/.exec(text)?.[1]?.split(', ')
    expect(shards?.map(Number)).toEqual(shards?.map((_, index) => index + 1))
    expect(text).toContain(`--shard "$SHARD/${shards?.length}"`)
  })

  it('gives nightly runs a longer time budget', () => {
    expect(text).toMatch(/cron: '.+'/)
    expect(text).toContain("github.event_name == 'schedule' && '30m'")
  })
})

describe('the Kubernetes Job', () => {
  const text = read(JOB)

  it('runs one indexed pod per shard', () => {
    const count = /completions: (\d+)/.exec(text)?.[1]
    expect(text).toContain('completionMode: Indexed')
    expect(text).toContain(`parallelism: ${count}`)
    expect(text).toMatch(new RegExp(`name: SHARDS\\s+value: '${count}'`))
    expect(text).toContain('$((JOB_COMPLETION_INDEX + 1))/$SHARDS')
  })
})
