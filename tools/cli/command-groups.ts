/** The commands of `zab`. Each command is a file in commands/, loaded when it is needed. */
import type { AddCommand } from './command.js'

type Loaders = Readonly<Record<string, () => Promise<AddCommand>>>

/** Commands by help heading, in display order. */
export const commandGroups: Readonly<Record<string, Loaders>> = {
  Run: {
    start: async () => (await import('./commands/start.js')).addStart,
    init: async () => (await import('./commands/init.js')).addInit,
    server: async () => (await import('./commands/server.js')).addServer,
    member: async () => (await import('./commands/member.js')).addMember,
    backup: async () => (await import('./commands/backup.js')).addBackup,
    restore: async () => (await import('./commands/restore.js')).addRestore,
  },
  Inspect: {
    status: async () => (await import('./commands/status.js')).addStatus,
    cli: async () => (await import('./commands/cli.js')).addCli,
  },
  Verify: {
    fuzz: async () => (await import('./commands/fuzz.js')).addFuzz,
    sandbox: async () => (await import('./commands/sandbox.js')).addSandbox,
    prove: async () => (await import('./commands/prove.js')).addProve,
    explore: async () => (await import('./commands/explore.js')).addExplore,
    check: async () => (await import('./commands/check.js')).addCheck,
    conform: async () => (await import('./commands/conform.js')).addConform,
  },
  Learn: {
    explain: async () => (await import('./commands/explain.js')).addExplain,
    museum: async () => (await import('./commands/museum.js')).addMuseum,
  },
}
