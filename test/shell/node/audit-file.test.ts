// The audit log must be complete, bounded in size and safe from log injection.
import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { beforeEach, expect, it } from 'vitest'
import type { AuditEntry } from '../../../src/server/effect.js'
import { limits } from '../../../src/configuration/limits.js'
import { AUDIT_FILES, openAuditFile } from '../../../src/shell/node/audit-file.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import type { LogEvent } from '../../../src/server/log-event.js'
import { eventLine, tagged } from '../../support/messages.js'

let directory = ''
let file = ''
beforeEach(() => {
  directory = temporaryDirectory()
  file = join(directory, 'audit.log')
})

const errors: string[] = []
const LOG = {
  info: () => undefined,
  warn: () => undefined,
  error: (text: string, event: LogEvent) => void errors.push(tagged(text, event)),
}

const entry = (changes: Partial<AuditEntry> = {}): AuditEntry => ({
  session: 0x100n,
  users: ['bob'],
  address: '10.0.0.1',
  operation: 'create',
  path: '/a',
  result: 'success',
  ...changes,
})

/** Returns the lines without their timestamps. */
const linesOf = (path: string): readonly string[] =>
  readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => line.slice(line.indexOf(' ') + 1))

it('writes one line per event to a file that only its owner can read', () => {
  const audit = openAuditFile(file, LOG)
  audit.write([entry(), entry({ result: 'failure' })])
  audit.close()
  const lines = linesOf(file)
  expect(lines[0]).toMatch(/^INFO audit\.Slf4jAuditLogger: user=.*\toperation=serverStart\tresult=success$/)
  expect(lines[1]).toBe(
    'INFO audit.Slf4jAuditLogger: session=0x100\tuser=bob\tip=10.0.0.1\toperation=create\tznode=/a\tresult=success',
  )
  expect(lines[2]).toMatch(/^ERROR .*\tresult=failure$/)
  expect(lines[3]).toMatch(/\toperation=serverStop\tresult=invoked$/)
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

it('prevents line and field injection and omits password digests', () => {
  const audit = openAuditFile(file, LOG)
  const acl = [{ permissions: 31, id: { scheme: 'digest', id: 'eve:c2VjcmV0' } }]
  audit.write([entry({ path: '/a\nINFO forged\tresult=success\u001b[2J', users: ['eve\tip=1.1.1.1'], acl })])
  audit.write([entry({ path: `/${'x'.repeat(2 * limits.lineCharacters)}` })])
  audit.close()
  const lines = linesOf(file)
  expect(lines).toHaveLength(4)
  expect(lines[1]?.split('\t')).toEqual([
    'INFO audit.Slf4jAuditLogger: session=0x100',
    'user=eve ip=1.1.1.1',
    'ip=10.0.0.1',
    'operation=create',
    'znode=/a INFO forged result=success\\u001b[2J',
    'acl=digest:eve:cdrwa',
    'result=success',
  ])
  expect(lines[2]?.length).toBeLessThan(limits.lineCharacters + 200)
})

it('rotates a full file and keeps a bounded number of files', () => {
  for (let start = 0; start < AUDIT_FILES + 2; start += 1) {
    const audit = openAuditFile(file, LOG, 1)
    audit.write([entry({ path: `/${start}` })])
    audit.close()
  }
  const newest = AUDIT_FILES + 1
  expect(readFileSync(file, 'utf8')).toContain(`znode=/${newest}\t`)
  expect(readFileSync(`${file}.1`, 'utf8')).toContain(`znode=/${newest - 1}\t`)
  expect(readFileSync(`${file}.${AUDIT_FILES - 1}`, 'utf8')).toContain('znode=/2\t')
  expect(existsSync(`${file}.${AUDIT_FILES}`)).toBe(false)
})

it('rotates while it runs, once the file has reached its limit', async () => {
  const audit = openAuditFile(file, LOG, 1000)
  for (const length of [1, 1000, 1, 1]) {
    audit.write([entry({ path: '/'.repeat(length) })])
    await setImmediate()
  }
  expect([linesOf(`${file}.1`).length, linesOf(file).length, existsSync(`${file}.2`)]).toEqual([3, 2, false])
})

it('logs an error if the file cannot be written, and writes again once it can', async () => {
  errors.splice(0)
  const file = join(directory, 'none', 'audit.log')
  const audit = openAuditFile(file, LOG)
  await setImmediate()
  expect(errors).toEqual([expect.stringMatching(eventLine('audit.unwritten', 'ENOENT'))])
  mkdirSync(join(directory, 'none'))
  audit.close()
  expect(readFileSync(file, 'utf8')).toContain('operation=serverStop')
})
