/**
 * The audit log file. Entries from one event loop iteration are appended in one write.
 * A full file is rotated to `audit.log.1`, `audit.log.2` and so on.
 */
import { appendFileSync, existsSync, renameSync, statSync } from 'node:fs'
import type { AuditEntry } from '../../server/effect.js'
import type { AuditFile } from '../../host/extras.js'
import { problemOf } from '../../host/runtime/problem.js'
import { userName } from './environment.js'
import { limits } from '../../configuration/limits.js'
import { type Log, throttleMessages } from '../../host/runtime/log.js'
import { showPermissions } from '../../client/acl-text.js'
import type { Acl } from '../../service/acl.js'
import { clientInfo } from '../../service/authentication.js'
import { showSessionId } from '../../service/session.js'
import { plainLine } from '../../text/plain-text.js'

/** The number of files kept, as in ZooKeeper's logging configuration. */
export const AUDIT_FILES = 10

/** Opens the audit log and records the server start. Write errors are logged, not thrown. */
export const openAuditFile = (file: string, log: Log, maximumBytes: number = limits.auditFileBytes): AuditFile => {
  const self = userName()
  const logFailure = throttleMessages((text) => log.error(text, 'audit.unwritten'))
  let lines = ''
  let bytes = existsSync(file) ? statSync(file).size : 0
  /** Appends the pending lines, after rotating a full file. If the write fails, the lines are dropped. */
  const flush = (): void => {
    const text = lines
    lines = ''
    if (text === '') return
    try {
      if (bytes >= maximumBytes) bytes = rotate(file)
      appendFileSync(file, text, { mode: 0o600 })
      bytes += Buffer.byteLength(text)
    } catch (error) {
      logFailure(`cannot write the audit log, so entries were dropped: ${problemOf(error)}`)
    }
  }
  const put = (level: 'INFO' | 'ERROR', line: string): void => {
    if (lines === '') setImmediate(flush)
    lines += `${new Date().toISOString()} ${level} audit.Slf4jAuditLogger: ${line}\n`
  }
  put('INFO', serverLine('serverStart', self))
  return {
    write: (entries) => {
      for (const entry of entries) put(entry.result === 'failure' ? 'ERROR' : 'INFO', auditLine(entry, self))
    },
    close: () => {
      put('INFO', serverLine('serverStop', self))
      flush()
    },
  }
}

/** Rotates the files, keeping at most `AUDIT_FILES`. Returns 0, the size of the new file. */
const rotate = (file: string): number => {
  for (let number = AUDIT_FILES - 1; number >= 1; number--) {
    const former = number === 1 ? file : `${file}.${number - 1}`
    if (existsSync(former)) renameSync(former, `${file}.${number}`)
  }
  return 0
}

/**
 * Formats an audit entry as ZooKeeper does, as tab-separated `key=value` pairs.
 * @param self the user of this process, recorded for operations that the server initiates
 */
const auditLine = (entry: AuditEntry, self: string): string =>
  fieldsOf([
    ['session', showSessionId(entry.session)],
    ['user', entry.users?.join(',') ?? self],
    ['ip', entry.address],
    ['operation', entry.operation],
    ['znode', entry.path],
    ['znode_type', entry.nodeType],
    ['acl', entry.acl?.map(showAclEntry).join(',')],
    ['result', entry.result],
  ])

/** Formats the audit entry for a server start or stop. */
const serverLine = (operation: 'serverStart' | 'serverStop', self: string): string =>
  fieldsOf([
    ['user', self],
    ['operation', operation],
    ['result', operation === 'serverStart' ? 'success' : 'invoked'],
  ])

/** Escapes the values, so that a client cannot inject a field or a line. */
const fieldsOf = (fields: readonly (readonly [key: string, value: string | undefined])[]): string =>
  fields
    .flatMap(([key, value]) => (value === undefined ? [] : [`${key}=${plainLine(value, limits.lineCharacters)}`]))
    .join('\t')

/** Formats an ACL entry. Unlike ZooKeeper, this omits the password digest. */
const showAclEntry = ({ id, permissions }: Acl): string =>
  `${id.scheme}:${clientInfo(id).user}:${showPermissions(permissions)}`
