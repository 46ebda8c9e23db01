/** Tests the output and usage errors of `zab prove`. */
import { readdirSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { runZab } from '../../../support/zab-process.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { lastLine, numbersIn } from '../../../support/messages.js'

const prove = (...args: readonly string[]) => runZab('prove', ...args)

describe('zab prove', () => {
  it.each([
    [['--only', 'nonsense'], /nonsense.*initially, promise, startEpoch/],
    [['--only', 'flush', '--conjunct', 'nonsense'], /nonsense/],
    [['--engine', 'nonsense'], /--engine.*npm, native/],
    [['--lean', '--only', 'flush'], /--lean.*--only/],
    [['--seeds', '0'], /--seeds.*\b1\b/],
  ])('rejects %j as a usage error', (args, values) => {
    const { status, stderr } = prove(...args)
    expect(stderr).toMatch(values)
    expect(status).toBe(2)
  })

  it('ends its help with an example', () => {
    expect(lastLine(prove('--help').stdout)).toContain('npm run -s zab -- prove ')
  })

  it('proves the selected obligations and reports the solver and seed', () => {
    const { status, stdout } = prove('--only', 'flush', '--engine', 'npm', '--jobs', '1', '--seed', '1')
    const [table] = stdout.split('\n\n')
    expect(table).toContain('flush')
    expect(lastLine(stdout)).toMatch(/Z3.*z3-solver/)
    const [discharged, asked, ...rest] = numbersIn(lastLine(stdout))
    expect({ discharged, seed: rest.at(-1) }).toEqual({ discharged: asked, seed: 1 })
    expect(status).toBe(0)
  })

  it('prints one JSON document for several seeds', () => {
    const { stdout } = prove('--only', 'properties', '--conjunct', 'integrity', '--jobs', '1', '--seeds', '2', '--json')
    expect(JSON.parse(stdout)).toMatchObject([0, 1].map((seed) => ({ proved: true, seed })))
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
