// `zab simulate`: it uses the faults and the codecs that it is told to use; what it does not know is refused.
import { describe, expect, it } from 'vitest'
import { addSimulate } from '../../cli/commands/simulate.js'
import { runCommand } from './run-command.js'

/** The exit code and the fingerprint of two schedules with these flags. */
const simulate = async (...flags: readonly string[]): Promise<readonly [status: number, fingerprint: string]> => {
  const words = ['simulate', '--schedules', '2', '--no-refinement', '--json', ...flags]
  const { status, stdout } = await runCommand(addSimulate, words)
  return [status, String(JSON.parse(stdout).fingerprint)]
}

describe('zab simulate', () => {
  it('draws from the faults that it is given, from all of them unless told otherwise', async () => {
    const usual = await simulate()
    expect(usual[0]).toBe(0)
    expect(await simulate('--faults', 'all')).toEqual(usual)
    const others = [await simulate('--faults', 'none'), await simulate('--faults', 'process,flip')]
    expect(new Set([usual, ...others].map(String)).size).toBe(3)
  })

  it('lets operators reconfigure, alone or among others', async () => {
    const [nothing, alone] = [await simulate('--faults', 'none'), await simulate('--faults', 'operators')]
    expect(alone[0]).toBe(0)
    expect(alone).not.toEqual(nothing)
    expect(await simulate('--faults', 'reconfigure')).toEqual(alone)
  })

  it('runs on real bytes when asked to', async () => {
    const [plain, coded] = [await simulate(), await simulate('--codecs')]
    expect(coded[0]).toBe(0)
    expect(coded).not.toEqual(plain)
  })

  it('refuses faults that there are not, as zab fuzz does', async () => {
    await expect(simulate('--faults', 'nonsense')).rejects.toThrow(/--faults.*nonsense.*all, none/)
  })
})
