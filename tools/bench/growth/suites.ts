/** The interfaces that users call. Each is loaded on demand, so that a row's process holds only its own code. */
import type { Suite } from './row.js'

export const SUITES: Readonly<Record<string, () => Promise<Suite>>> = {
  server: async () => (await import('./rows/server.js')).suite,
  admin: async () => (await import('./rows/admin.js')).suite,
  'zab/client': async () => (await import('./rows/client.js')).suite,
  'zab/core': async () => (await import('./rows/core.js')).suite,
  'zab/model': async () => (await import('./rows/model.js')).suite,
  'zab/oracle': async () => (await import('./rows/oracle.js')).suite,
  'zab/testing': async () => (await import('./rows/testing.js')).suite,
  zab: async () => (await import('./rows/commands.js')).suite,
}
