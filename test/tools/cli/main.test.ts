/** Tests the help, usage errors and exit codes of `zab`. */
import { describe, expect, it } from 'vitest'
import { runZab, runZabWithEnv } from '../../support/zab-process.js'
import { firstLine, lastLine, numbersIn } from '../../support/messages.js'

describe('zab', () => {
  it('lists commands, examples and exit codes in its help', () => {
    const { status, stdout } = runZab('--help')
    expect(status).toBe(0)
    for (const word of ['start', 'server', 'status', 'npm run -s zab -- start']) expect(stdout).toContain(word)
    expect(numbersIn(stdout).join()).toContain('0,1,2,3,4')
  })

  it('lists commands in four groups, with summaries of one line and at most ten words', () => {
    const { stdout } = runZab('--help')
    const groups = stdout.split('\n\n').filter((section) => /^\w+:\n {2}[a-z]/.test(section))
    expect(groups.map(firstLine)).toEqual(['Run:', 'Inspect:', 'Verify:', 'Learn:'])
    for (const line of groups.flatMap((group) => group.split('\n').slice(1)))
      expect(line).toMatch(/^ {2}[a-z-]+ +(?: \S+){1,10}$/)
    expect(stdout).not.toMatch(/^.{81}/m)
  })

  it.each(['start', 'server', 'status'])('%s --help ends with an example', (command) => {
    const { status, stdout } = runZab(command, '--help')
    expect(status).toBe(0)
    expect(lastLine(stdout)).toContain(`npm run -s zab -- ${command} `)
  })

  it.each([
    [['sta'], /\bstart\b/],
    [['check', 'data', '--explain', '--running', '/data'], /--explain.*--running/],
    [['--nonsense'], /--nonsense/],
    [['server'], /zoo\.cfg.*--from-env/],
    [['server', '/dev/null'], /\/dev\/null.*dataDir/],
    [['start', '--servers', '0'], /--servers.*\b1\b.*\b31\b/],
    [['start', '--port', 'x'], /--port.*\b1\b.*\b65535\b/],
    [['status', '--send', 'srvr', '--send', 'mntr', 'nowhere:x'], /--send/],
    [['status', '--send', 'hello'], /hello.*srvr/],
    [['status', 'nowhere:x', '--send', 'srvr'], /nowhere:x/],
    [[], /Usage: zab/],
  ])('rejects %j with a specific usage error', (args, values) => {
    const { status, stderr, stdout } = runZab(...args)
    expect(stderr).toMatch(values)
    expect(stdout).toBe('')
    expect(status).toBe(2)
  })

  it.each([
    [{ npm_config_port: '2500', npm_config_servers: '5' }, ['start'], 'npm start -- --servers'],
    // npm produces this environment and these arguments for `npm start --data /x`.
    [{ npm_config_data: 'true' }, ['start', '/x'], 'npm start -- --data'],
    [{ npm_config_max_states: '5', npm_lifecycle_event: 'zab' }, ['explore'], 'npm run zab -- explore --max-states'],
    [{ npm_config_tls_ca: 'true', npm_lifecycle_event: 'zab' }, ['status', 'x'], 'npm run zab -- status --tls-ca'],
  ])('fails when npm has consumed options that were meant for zab: %j', (kept, words, remedy) => {
    const { status, stderr, stdout } = runZabWithEnv({ npm_lifecycle_event: 'start', ...kept }, ...words)
    expect(stderr).toContain(remedy)
    expect([status, stdout]).toEqual([2, ''])
  })

  it.each([{ npm_lifecycle_event: 'npx' }, { npm_lifecycle_event: 'zab', npm_config_user_agent: 'yarn/1.22.22' }])(
    'does not mistake a setting of the package manager for a consumed option: %j',
    (launcher) => {
      expect(runZabWithEnv({ ...launcher, npm_config_json: 'true' }, 'museum').status).toBe(0)
    },
  )

  it('exits with 4 when the server is unreachable', () => {
    const { status, stderr } = runZab('status', '127.0.0.1:1', '--send', 'srvr')
    expect(stderr).toContain('127.0.0.1:1')
    expect(status).toBe(4)
    expect(runZab('status', '127.0.0.1:1')).toMatchObject({ status: 4 })
  })
})
