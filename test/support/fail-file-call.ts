/** Imitates a file system that lacks an operation. */
import { promises } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { onTestFinished, vi } from 'vitest'

/** Fails every call until the test ends. `vi.mock` would miss the modules that an earlier test file has loaded. */
export const failFileCall = (name: 'chmod' | 'link', code: string): void => {
  const spy = vi.spyOn(promises, name).mockRejectedValue(Object.assign(new Error(code), { code }))
  syncBuiltinESMExports()
  onTestFinished(() => {
    spy.mockRestore()
    syncBuiltinESMExports()
  })
}
