/** Shows that `underUnit` enforces the restrictions of the systemd unit. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import { ROOT } from '../support/server-process.js'
import { giveToUnitUser, UNIT_USER, underUnit, type UnitOptions } from '../support/unit.js'

/** Evaluates an expression in Node. The output is its value, or the code of its error. */
const evaluate = (expression: string, options: Partial<UnitOptions> = {}) => {
  const [program = '', ...args] = underUnit({ data: temporaryDirectory(), ...options })
  const script = `try { String(${expression}) } catch (error) { error.info?.errno ?? error.code }`
  const result = spawnSync(program, [...args, process.execPath, '--print', script], { encoding: 'utf8' })
  return { ...result, output: result.stdout.trim() }
}

const ownDirectory = (): string => {
  const directory = temporaryDirectory()
  giveToUnitUser(directory)
  return directory
}

const CHOWN = `fs.chownSync('/var/lib/zab', ${UNIT_USER}, ${UNIT_USER})`
const write = (file: string): string => `fs.writeFileSync(${JSON.stringify(file)}, '')`

it.each([
  ['a forbidden system call', CHOWN, 'EPERM'],
  ['a netlink socket', 'os.networkInterfaces()', String(constants.errno.EAFNOSUPPORT)],
  ['a write to /etc', write('/etc/other'), 'EROFS'],
  ['a write to the checkout', write(join(ROOT, 'other')), 'EROFS'],
  ['a read of /proc/meminfo', `fs.readFileSync('/proc/meminfo')`, 'ENOENT'],
  ['a look at another process', `fs.statSync('/proc/${process.pid}')`, 'ENOENT'],
])('refuses %s', (_, expression, code) => {
  expect(evaluate(expression).output).toBe(code)
})

it('ends a program that ignores the failure of a forbidden call, if it is strict', () => {
  expect(evaluate('1', { isStrict: true }).output).toBe('1')
  expect(evaluate(CHOWN, { isStrict: true }).signal).toBe('SIGSYS')
})

it('takes the forbidden calls and paths from the unit', () => {
  expect(evaluate(CHOWN, { override: 'SystemCallFilter=@chown' }).output).toBe('undefined')
  const readOnly = { configuration: ownDirectory(), override: 'ReadWritePaths=' }
  expect(evaluate(write('/etc/zab/new'), readOnly).output).toBe('EROFS')
})

it('refuses a unit with a setting that it cannot imitate', () => {
  const override = 'MemoryDenyWriteExecute=yes'
  expect(evaluate('1', { override })).toMatchObject({ status: 1, stderr: expect.stringMatching(mentioning(override)) })
})

it('runs the program with the pid of the command, as a user without capabilities', () => {
  const { output, pid } = evaluate(`fs.readFileSync('/proc/self/status')`)
  const fields = Object.fromEntries(output.split('\n').map((line) => line.split(/:?\t/)))
  const [user, none] = [String(UNIT_USER), '0'.repeat(16)]
  expect(fields).toMatchObject({ Pid: String(pid), Uid: user, Gid: user, CapPrm: none, CapBnd: none, NoNewPrivs: '1' })
})

it('lets the program write private files to both directories, and leaves no trace on this machine', () => {
  const traces = () => ['/etc/zab', '/var/lib/zab'].filter(existsSync)
  const [before, configuration, data] = [traces(), ownDirectory(), temporaryDirectory()]
  evaluate(`[${write('/etc/zab/first')}, ${write('/var/lib/zab/second')}]`, { configuration, data })
  expect([readdirSync(configuration), readdirSync(data), traces()]).toEqual([['first'], ['second'], before])
  expect(statSync(join(data, 'second'))).toMatchObject({ uid: UNIT_USER, mode: 0o100600 })
})
