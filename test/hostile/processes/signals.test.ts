/** Signals of people who are used to other servers end nothing, and open no debugger. */
import { describe, expect, it } from 'vitest'
import { makeEnsemble } from '../../support/ensemble.js'
import { eventLine } from '../../support/messages.js'

describe('a server without a terminal', () => {
  it('goes on after signals that mean nothing to it, with a line each, and stops when asked', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab'] })
    const server = ensemble.server(1)
    server.start()
    await server.serves()
    for (const signal of ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const) {
      process.kill(server.pid, signal)
      await server.logged(eventLine('signal.ignored', signal))
    }
    expect(await server.mode()).toBe('standalone')
    expect(await server.stop()).toBe(0)
    expect(server.recentLog()).not.toContain('Debugger')
  })
})
