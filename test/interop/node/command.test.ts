/** Tests `zab fuzz --node` with real programs: the course, classic mistakes, and programs that misbehave. */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Stage } from '../../../simulation/schedules/stages.js'
import { stageNames, STAGES } from '../../../simulation/schedules/stages.js'
import { inFullRun, sampled, sized } from '../../support/campaign.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { ROOT } from '../../support/server-process.js'
import { startZab } from '../../support/zab-process.js'
import { MISTAKES } from './mistakes.js'

const python = (file: string): string => `PYTHONPATH=docs/course /usr/bin/python3 -B ${file}`
const solution = (stage: Stage): string => python(`docs/course/stage${stage}.py`)
const EXAMPLE = solution('5')
const SEARCH = ['--shrink', '1ms']
const SAMPLE = ['--cases', String(sized(3, 60))]

const fuzz = (node: string, ...more: readonly string[]) => startZab(['fuzz', ...SEARCH, '--node', node, ...more])

/** Returns the exit code and the violated property. */
const verdictOn = async (node: string, ...more: readonly string[]): Promise<string> => {
  const { code, output } = await fuzz(node, ...more).waitForExit()
  return `${code} ${/^violated: ([A-Z-]+)$/m.exec(output)?.[1] ?? ''}`.trim()
}

/** Returns the text of the file, with its only occurrence of `from` replaced. */
const replaceOnce = (file: string, from: string, to: string): string => {
  const parts = readFileSync(join(ROOT, file), 'utf8').split(from)
  expect(parts).toHaveLength(2)
  return parts.join(to)
}

const withMistake = (file: string, correct: string, wrong: string): string => {
  const copy = join(temporaryDirectory(), 'node.py')
  writeFileSync(copy, replaceOnce(file, correct, wrong))
  return python(copy)
}

describe('docs/build-your-own-zab.md', () => {
  const page = readFileSync(join(ROOT, 'docs/build-your-own-zab.md'), 'utf8')
  const shown = Array.from(page.matchAll(/^violated: (\S+)$/gm), ([, property]) => `1 ${property}`)

  it('has a heading for each stage, and no table that is too wide for a phone', () => {
    expect(page.match(/^## Stage .*/gm)).toEqual(stageNames.map((name) => `## Stage ${name}: ${STAGES[name].title}`))
    expect(page).not.toMatch(/^(?:\|.*){4}/m)
  })

  it.each<Stage>(['1', ...inFullRun(...stageNames.slice(1, -1)), '5'])(
    'has a solution for stage %s, which the one before fails as shown',
    async (stage) => {
      const index = stageNames.indexOf(stage)
      const previous = stageNames[index - 1]
      const before = previous === undefined ? python('docs/course/skeleton.py') : solution(previous)
      const { schedules } = STAGES[stage]
      const verdicts = await Promise.all([
        verdictOn(before, '--stage', stage, '--cases', String(schedules)),
        verdictOn(solution(stage), '--stage', stage, '--cases', String(sized(3, Math.min(schedules, 150)))),
      ])
      // A forgotten promise has several consequences.
      const failure: unknown = stage === '5' ? expect.stringMatching(/^1 .*(?:AGREEMENT|PRIMARY)/) : shown[index]
      expect(verdicts).toEqual([failure, '0'])
    },
  )

  it('has a skeleton in TypeScript that fails in the same way', async () => {
    expect(await verdictOn('node --import tsx docs/course/skeleton.ts', '--stage', '1')).toBe(shown[0])
  })
})

describe.each(Object.entries(MISTAKES))('%s', (file, mistakes) => {
  it('passes with five servers', { tags: 'full' }, async () => {
    expect(await verdictOn(python(file), '--servers', '5', ...SAMPLE)).toBe('0')
  })

  it.each(sampled(8, mistakes))('fails if it %s', async (_, correct, wrong) => {
    expect(await verdictOn(withMistake(file, correct, wrong))).toMatch(/^1 (?!NODE-FAILED)/)
  })
})

describe('docs/examples/blocking.py', () => {
  const LOOP = 'docs/examples/blocking.py'
  /** Makes raft.py continue after each write, as if the write were already durable. */
  const BLOCKING_DISK = `from blocking import act, serve
class Disk:
    def __init__(self, count): pass
    def write(self, record): act("write", record=record)
    def when_durable(self, callback): callback()
    def on_durable(self, count): raise AssertionError("the loop must keep this event")`

  const blockingRaft = (loop: string): string => {
    const directory = temporaryDirectory()
    const raft = replaceOnce('test/interop/node/raft.py', 'from skeleton import Disk, act, serve', BLOCKING_DISK)
    writeFileSync(join(directory, 'blocking.py'), loop)
    writeFileSync(join(directory, 'node.py'), raft)
    return python(join(directory, 'node.py'))
  }

  it('lets a Raft with blocking writes pass', async () => {
    const node = blockingRaft(readFileSync(join(ROOT, LOOP), 'utf8'))
    expect(await verdictOn(node, '--cases', String(sized(10, 60)))).toBe('0')
  })

  it('lets no waiting message cross from one connection to the next', () => {
    const server = `
from blocking import act, serve
class Server:
    def __init__(self, start): pass
    def handle(self, event):
        if event["type"] == "receive": act("deliver", value=event["message"])
        if event["type"] == "start":
            act("write", record=1)
            for to in (2, 3): act("send", to=to, message="held")
            act("close", peer=4)
serve(Server)`
    const events = [
      { type: 'start', records: [] },
      { type: 'reset', peer: 2 },
      ...[3, 4].map((from) => ({ type: 'receive', from, message: from })),
      { type: 'durable', count: 1 },
    ]
    const input = events.map((event) => `${JSON.stringify({ ...event, now: 0 })}\n`).join('')
    const cwd = join(ROOT, 'docs/examples')
    const output = execFileSync('/usr/bin/python3', ['-B', '-c', server], { cwd, input, encoding: 'utf8' })
    expect(JSON.parse(output.trimEnd().split('\n').at(-1) ?? '')).toMatchObject([
      { type: 'send', to: 3 },
      { type: 'close', peer: 4 },
      { type: 'deliver', value: 3 },
    ])
  })

  it('fails if it releases messages before the write is durable', async () => {
    const node = blockingRaft(replaceOnce(LOOP, 'self.durable < self.written', 'False'))
    expect(await verdictOn(node, '--cases', '10')).toBe('1 DURABILITY')
  })
})

describe('a Raft that reports only deliveries', () => {
  const RAFT = 'test/interop/node/raft.py'
  const PRIMARY = ` and self.log[self.committed][0] == self.term:
            act("broadcast", value=event["value"], epoch=self.term)`

  /** Returns a Raft whose leader appends at once, with one more replacement. */
  const plainRaft = (correct: string, wrong: string): string => {
    const copy = join(temporaryDirectory(), 'node.py')
    writeFileSync(copy, replaceOnce(RAFT, PRIMARY, ':').replace(correct, wrong))
    return python(copy)
  }

  it('passes, and the verdict lists primary order as not checked', async () => {
    const { code, output } = await fuzz(plainRaft('', ''), '--json', ...SAMPLE).waitForExit()
    expect(code, output).toBe(0)
    expect(output).toMatch(/^not checked:.*LOCAL-PRIMARY-ORDER/m)
    expect(output).toMatch(/"notChecked": \[[^\]]*"PRIMARY-INTEGRITY"/)
    expect(output).toMatch(/"leftOut": \{\s+"checks": \[[^\]]*"CLIENT-READ"[^}]*"message reordering"/)
    expect(output).toMatch(/"boundaries": \{\s+"seen": [1-9]/)
  })

  it.each(MISTAKES[RAFT] ?? [])('fails if it %s', { tags: 'full' }, async (_, correct, wrong) => {
    expect(await verdictOn(plainRaft(correct, wrong))).toMatch(/^1 (?!NODE-FAILED)/)
  })
})

it('prints at most twenty steps with both deliveries, saves every step, and replays them', async () => {
  const html = join(temporaryDirectory(), 'trace.html')
  const { output } = await fuzz(solution('2'), '--stage', '3', '--html', html).waitForExit()
  const numbersIn = (text: string) => Array.from(text.matchAll(/^ *(\d+)\. +\d+ ms/gm), ([, number]) => Number(number))
  const [, rival = '', value = ''] = /delivers (v\d+) .* delivered (v\d+)/.exec(output) ?? []
  for (const each of [rival, value]) expect(output).toMatch(new RegExp(`DELIVERS\\s+${each}\\b`))
  expect(numbersIn(output).length).toBeLessThanOrEqual(20)
  expect(readFileSync(html, 'utf8').split('<h2')[1]).toMatch(new RegExp(`<svg[^]*DELIVERS ${value}`))
  const [file = ''] = /\S+report\.txt$/m.exec(output) ?? []
  const saved = numbersIn(readFileSync(file, 'utf8').split('\n\n').at(-1) ?? '')
  expect(saved.length).toBeGreaterThan(20)
  expect(saved).toEqual(saved.map((_, index) => index + 1))
  const [, replayCommand = '', token = ''] = /^[^:\n]*: (.* --replay (zab\d\S+).*--stage 3)$/m.exec(output) ?? []
  // A report that cannot be saved changes neither the verdict nor the steps.
  const env = { ...process.env, TMPDIR: join(temporaryDirectory(), 'missing') }
  const { status, stdout } = spawnSync('sh', ['-c', replayCommand], { cwd: ROOT, encoding: 'utf8', env })
  expect([status, numbersIn(stdout)]).toEqual([1, numbersIn(output)])
  expect((await startZab(['fuzz', '--replay', token, '--node', EXAMPLE]).waitForExit()).code).toBe(0)
})

it.each([
  ['that does not exist', 2, 'no-such-program', /127[^]*no-such-program/],
  ['that prints junk', 2, 'while read -r line; do echo junk; done', /junk/],
  [
    'that exits during a run',
    1,
    "read -r line; echo '[]'; read -r line; echo $((6 * 7))x >&2; exit 3",
    /NODE-FAILED[^]*42x/,
  ],
  ['that delivers nothing', 1, "while read -r line; do echo '[]'; done", /LIVENESS/],
])('reports a program %s', async (_, code, node, why) => {
  expect(await fuzz(node).waitForExit()).toMatchObject({ code, output: expect.stringMatching(why) })
})

it.each([
  [['--stage', '1'], 0, true],
  [['--stage', '1', '--budget', '1ms'], 3, false],
])('with %j, exits with %i, and passes the stage: %s', async (options, code, isPassed) => {
  const run = startZab(['fuzz', '--json', '--node', python('docs/course/stage1.py'), ...options])
  expect(await run.waitForExit()).toMatchObject({ code, output: expect.stringContaining(`"isPassed": ${isPassed}`) })
})

it('exits with 3 on Ctrl-C while a program hangs', async () => {
  expect(await fuzz('exec 2>&-; kill -INT $PPID; sleep 600').waitForExit()).toMatchObject({ code: 3 })
})
