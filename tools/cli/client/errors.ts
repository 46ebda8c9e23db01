/**
 * Shell error messages. Each starts with the same text as in zkCli.sh, because scripts may match that text. A suggested
 * fix follows.
 */
import { lefts } from 'fp-ts/lib/ReadonlyArray.js'
import { isError } from '../../../src/client/node/index.js'
import { QUOTA_PATH } from '../../../src/service/path.js'
import { parseMemberLine } from '../../../src/membership/server-line.js'
import { EXIT } from '../exit-code.js'
import { UsageError } from './shell-command.js'
import { plainValue } from '../../../src/text/plain-text.js'

/** The failed command, its first path argument and optionally all its arguments. */
export interface FailedCommand {
  readonly command: string
  readonly path: string
  readonly words?: readonly string[]
}

export interface Failure {
  readonly text: string
  readonly exitCode: number
  readonly json: unknown
}

/** Returns the message, exit code and JSON for a usage error or ZooKeeper error. Rethrows other errors. */
export const failureOf = (error: unknown, failed: FailedCommand): Failure => {
  if (error instanceof UsageError)
    return { text: error.message, exitCode: EXIT.usage, json: { error: 'USAGE', message: error.message } }
  if (!isError(error)) throw error
  const { code, outcome, message, reason } = error
  // If the client refused to send the request, its own message gives the reason, which the zkCli.sh text would hide.
  const isRefusedByClient = outcome === 'unsent' && CLIENT_SIDE_CODES.some((each) => each === code)
  const shellMessage = isRefusedByClient
    ? undefined
    : messageFor(code, { ...failed, path: plainValue(error.path ?? failed.path) })
  return {
    text:
      // An `unknown` outcome means that the request was sent, but no response arrived.
      outcome === 'unknown'
        ? [shellMessage ?? code, reason ?? [], UNKNOWN_OUTCOME_HINT].flat().join('; ')
        : (shellMessage ?? plainValue(message)),
    exitCode: outcome === 'unknown' ? EXIT.unknown : EXIT.violated,
    json: { error: code, outcome, path: error.path, message },
  }
}

/** For these codes, the client's own message explains why a request was not sent. */
const CLIENT_SIDE_CODES = ['CONNECTIONLOSS', 'SESSIONEXPIRED', 'AUTHFAILED', 'THROTTLEDOP', 'BADARGUMENTS'] as const

const UNKNOWN_OUTCOME_HINT = 'the request may have been applied, so check before you retry'

/** Returns true if the argument contains an ACL entry with the `auth` scheme. */
const hasAuthScheme = (word: string): boolean => /(?:^|,)\s*auth:/.test(word)

const UNAUTHENTICATED_HINT =
  'the auth scheme requires an authenticated session. Use --auth digest:user:password or addauth'

/**
 * A response does not say why a reconfig is invalid. One likely cause is an unquoted semicolon, which a Unix shell
 * treats as the end of the command.
 */
const RECONFIG_HINT =
  '; add or remove at most one voter per request, and keep at least one. ' +
  "Write each server in quotes and with its client port, as in 'server.4=host:2888:3888;2181'. A replacement host " +
  "needs a new id. For other causes, search the leader's log for reconfig.refused"

/** Returns the problem of the first malformed server line among the arguments, if there is one. */
const serverLineHint = (words: readonly string[]): string | undefined => {
  const lines = words
    .flatMap((word) => word.split(','))
    .filter((line) => line.trim().startsWith('server.') && line.includes('='))
  const [problem] = lefts(lines.map(parseMemberLine))
  return problem && `; ${plainValue(problem.reason)}; ${problem.remedy}`
}

/** Returns the zkCli.sh text and a suggested fix for an error code, or undefined if the code has no such text. */
const messageFor = (code: string, { command, path, words = [] }: FailedCommand): string | undefined => {
  switch (code) {
    case 'NONODE':
      return `Node does not exist: ${path}${['create', 'load'].includes(command) ? '; create its parent first' : ''}`
    case 'NODEEXISTS':
      return `Node already exists: ${path}`
    case 'NOTEMPTY':
      return `Node not empty: ${path}; use deleteall to delete the whole subtree`
    case 'BADVERSION':
      if (command === 'reconfig')
        return 'version No is not valid : /zookeeper/config; the members have changed, so get that node again'
      return `version No is not valid : ${path}; use stat to see the current version`
    case 'NOAUTH':
      if (command === 'reconfig')
        return 'Insufficient permission : /zookeeper/config; reconfig requires the superuser or write permission on this node. Authenticate with --auth or addauth'
      if (path.startsWith(`${QUOTA_PATH}/`))
        return `Insufficient permission : ${path}; besides its own ACL, a quota requires the READ permission on the node that it limits. Authenticate with addauth or --auth`
      if (command === 'load')
        return `Insufficient permission : ${path}; the ACL of this node or its parent rejects the write. Pass --auth for a permitted user or the superuser`
      return `Insufficient permission : ${path}; check the ACL with getAcl, and authenticate with addauth or --auth`
    case 'BADARGUMENTS':
      return `Arguments are not valid : ${path}${command === 'reconfig' ? (serverLineHint(words) ?? RECONFIG_HINT) : ''}`
    case 'NOCHILDRENFOREPHEMERALS':
      return `Ephemerals cannot have children: ${path}`
    case 'INVALIDACL':
      return `KeeperErrorCode = InvalidACL for ${path}; ${words.some(hasAuthScheme) ? UNAUTHENTICATED_HINT : 'write each entry as scheme:id:perm, such as world:anyone:r'}`
    case 'UNIMPLEMENTED':
      return `KeeperErrorCode = Unimplemented for ${path}; the operation is unsupported or disabled on this server (-t requires extendedTypesEnabled)`
    case 'RECONFIGDISABLED':
      return 'KeeperErrorCode = Reconfig is disabled; set reconfigEnabled=true in zoo.cfg on all servers'
    case 'NEWCONFIGNOQUORUM':
      return 'No quorum of new config is connected and up-to-date with the leader of last committed config; check with zab status that all present and new voters are ready. Remove a dead voter before you add one. For an ensemble from zab init, use zab member. Otherwise, see docs/hand-written.md#if-a-request-fails'
    case 'NOWATCHER':
      return `KeeperErrorCode = No such watcher for ${path}`
    case 'SESSIONEXPIRED':
      return `KeeperErrorCode = Session expired for ${path}; use connect to start a new session`
    case 'CONNECTIONLOSS':
      return `KeeperErrorCode = ConnectionLoss for ${path}`
    case 'AUTHFAILED':
      return `KeeperErrorCode = AuthFailed for ${path}; use connect to start a new session`
    case 'SESSIONCLOSEDREQUIRESASLAUTH':
      return `KeeperErrorCode = Session closed because client failed to authenticate for ${path}; use --auth sasl:user:password or digest:user:password`
    case 'QUOTAEXCEEDED':
      return `Quota has exceeded : ${path}; use listquota to see the limits`
    case 'SYSTEMERROR':
      return `KeeperErrorCode = SystemError for ${path}; if the leader logs tree.full, its data tree is full`
    case 'ABORTED':
      return `${command} interrupted`
    default:
      return undefined
  }
}
