/** Checks that the pictures, tables and links in the docs match the current code and clauses. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { readClauseTexts } from '../../tools/cli/clauses/clause-files.js'
import { attackPresets } from '../../tools/explainer/run/scenarios.js'
import { changeOfLeader } from '../../tools/scripts/pages/change-of-leader.js'
import { generatedFiles } from '../../tools/scripts/pages/generated.js'
import { logsSvg } from '../../tools/scripts/pages/logs-svg.js'
import { anchorOf, withReferences } from '../../tools/scripts/pages/references.js'
import { runSchedule } from '../../model/simulator/schedule.js'
import { parseClauses } from '../../spec/clauses/parse.js'
import { monitorText } from '../../src/shell/admin/metrics.js'
import { view } from '../shell/admin/view.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const read = (file: string): string => readFileSync(join(root, file), 'utf8')

describe('generated files', () => {
  it.each(generatedFiles(root))(
    '$file is up to date: run npx tsx tools/scripts/generate-pages.ts',
    ({ file, text }) => {
      expect(read(file)).toBe(text)
    },
  )

  it('the pages have no unresolved links', () => {
    const pages = generatedFiles(root).filter(({ file }) => file.endsWith('.md'))
    expect(pages.length).toBeGreaterThanOrEqual(4)
    expect(pages.flatMap(({ text }) => text.match(/\[[^\]]*\]\(\)/g) ?? [])).toEqual([])
  })
})

describe('operator pages', () => {
  it('document every shipped alert and no others', () => {
    const alerts = Array.from(read('deploy/grafana/alerts.yml').matchAll(/- alert: (\w+)/g), ([, name]) => name)
    const explained = Array.from(read('docs/operate.md').matchAll(/^\| `(Zab\w+)` \|/gm), ([, name]) => name)
    expect(alerts.length).toBeGreaterThan(5)
    expect(explained).toEqual(alerts)
  })

  it('document every mntr metric that a leader reports', () => {
    const page = read('docs/monitoring.md')
    const names = monitorText(view).match(/^zk_\w+(?=\t)/gm) ?? []
    const unknown = names.filter(
      (name) => !page.includes(`\`${name}\``) && !page.includes(`\`${name.replace(/^zk_[a-z\d]+_/, '')}\``),
    )
    expect(names.length).toBeGreaterThan(80)
    expect(unknown).toEqual([])
  })
})

describe('the safety argument', () => {
  const lines = Array.from(
    read('docs/why-zab-is-safe.md').matchAll(/^(\d+)\. [^]*?\\\n +(.*)$/gm),
    ([, , links]) => links,
  )

  it('has fifteen steps that each link to a clause, an invariant and a counterexample', () => {
    expect(lines).toHaveLength(15)
    for (const links of lines)
      expect(links).toMatch(
        /^\[[A-Z]+-?\d+\]\(.*\) · \[[^\]]+\]\(.*invariant\.ts#L\d+\) · \[without it\]\(http:\/\/127\.0\.0\.1:8765\/#scenario=attack-([\w-]+)\) \(\[as text\]\(.*\/golden\/\1\.txt\)\)$/,
      )
  })

  it('links each step to a counterexample in the explainer', () => {
    const ids = attackPresets.map(({ id }) => id)
    for (const links of lines) expect(ids).toContain(/#scenario=([\w-]+)/.exec(links ?? '')?.[1])
  })
})

describe('the one-page summary', () => {
  it('cites every mandatory protocol clause from the paper', () => {
    const clauses = parseClauses(readClauseTexts(root))
    if (isLeft(clauses)) throw new Error(clauses.left.join('\n'))
    const page = read('docs/zab-in-one-page.md')
    const ofProtocol = clauses.right.filter(
      ({ id, sources, force }) =>
        /^(?:DISC|SYNC|BCAST|RECV|QUO)-/.test(id) && sources.includes('paper') && force === 'must',
    )
    expect(ofProtocol.length).toBeGreaterThan(15)
    expect(ofProtocol.map(({ id }) => id).filter((id) => !page.includes(`[${id}](`))).toEqual([])
  })
})

describe('the leader change example', () => {
  const { scenario } = changeOfLeader()

  it('commits at least five transactions without a violation', () => {
    const first = runSchedule(scenario.options, scenario.commands)
    expect(first.violation).toBeUndefined()
    expect(first.world.commits().length).toBeGreaterThanOrEqual(5)
  })
})

describe('references', () => {
  it('use the same heading anchors as GitHub', () => {
    expect(anchorOf('DISC-4 — A follower answers an `offered` epoch')).toBe(
      'disc-4--a-follower-answers-an-offered-epoch',
    )
  })

  it('resolve by name and leave unrelated links unchanged', () => {
    const targets = new Map([['DISC-4', 'spec/clauses/discovery.md#now']])
    const page = '[DISC-4]() [DISC-4](../spec/clauses/discovery.md#then) [DISC-4](other.md) [unknown]()'
    expect(withReferences(page, targets)).toBe(
      '[DISC-4](../spec/clauses/discovery.md#now) [DISC-4](../spec/clauses/discovery.md#now) [DISC-4](other.md) [unknown]()',
    )
  })
})

describe('pictures', () => {
  it('have an XML-escaped title and description', () => {
    const svg = logsSvg({ title: 'a < b', description: 'c & d', panels: [{ heading: 'h', rows: [] }] })
    expect(svg).toContain('<title id="title">a &lt; b</title>')
    expect(svg).toContain('<desc id="description">c &amp; d</desc>')
  })
})
