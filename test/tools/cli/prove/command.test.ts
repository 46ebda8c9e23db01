/** Tests the output and usage errors of `zab prove`. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { protocolSubject } from '../../../../tools/cli/prove/subject.js'
import { inFullRun } from '../../../support/campaign.js'
import { runZab } from '../../../support/zab-process.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { lastLine, numbersIn } from '../../../support/messages.js'
import { ROOT } from '../../../support/server-process.js'

const prove = (...args: readonly string[]) => runZab('prove', ...args)

describe('zab prove', () => {
  it.each([
    [['--only', 'nonsense'], /nonsense.*initially, promise, .*sendDiff/],
    ...inFullRun([['--only', 'flush', '--conjunct', 'nonsense'], /nonsense/]),
    [['--lean', '--only', 'flush'], /--lean.*--only/],
    [['--smtlib', 'out', '--record'], /--smtlib.*--record/],
    [['--seeds', '0'], /--seeds.*\b1\b/],
  ] as const)('rejects %j as a usage error', (args, values) => {
    const { status, stderr } = prove(...args)
    expect(stderr).toMatch(values)
    expect(status).toBe(2)
  })

  it('ends its help with an example', () => {
    expect(lastLine(prove('--help').stdout)).toContain('npm run -s zab -- prove ')
  })

  it('proves the selected obligations and reports the solver and seed', () => {
    const { status, stdout } = prove('--only', 'flush', '--jobs', '1', '--seed', '1')
    expect(lastLine(stdout)).toMatch(/Z3.*z3-solver/)
    const [discharged, asked, ...rest] = numbersIn(lastLine(stdout))
    const { length } = protocolSubject.obligations.filter(({ step }) => step === 'flush')
    expect({ discharged, asked, seed: rest.at(-1) }).toEqual({ discharged: length, asked: length, seed: 1 })
    expect(status).toBe(0)
  })

  it('prints one JSON document for several seeds', { tags: 'full' }, () => {
    const { stdout } = prove('--only', 'properties', '--conjunct', 'integrity', '--jobs', '1', '--seeds', '2', '--json')
    expect(JSON.parse(stdout)).toMatchObject([0, 1].map((seed) => ({ proved: true, seed })))
  })

  it('records the valid unsat cores unchanged', () => {
    const { coresFile } = protocolSubject
    const root = temporaryDirectory()
    mkdirSync(dirname(join(root, coresFile)), { recursive: true })
    writeFileSync(join(root, coresFile), '')
    expect(prove('--only', 'flush', '--record', '--root', root, '--jobs', '1').status).toBe(0)
    expect(readFileSync(join(root, coresFile), 'utf8')).toBe(readFileSync(join(ROOT, coresFile), 'utf8'))
  })

  it('writes a file for each obligation', () => {
    const directory = temporaryDirectory()
    const { status, stdout } = prove('--only', 'flush', '--smtlib', directory)
    const files = readdirSync(directory)
    expect(files.length).toBeGreaterThan(0)
    expect(stdout).toContain(directory)
    expect(numbersIn(stdout.replace(directory, ''))).toEqual([files.length])
    expect(status).toBe(0)
  })
})
