/**
 * Lists the accepted differences from Apache ZooKeeper 3.9.6, and the additional ones from 3.8.0 (Debian's build, with
 * the fix for CVE-2024-23944). Any other difference fails the test.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Release } from '../../support/apache.js'
import type { Observation } from './side.js'
import type { DifferentialStep } from './step.js'
import { CONNECT } from './step.js'

export interface KnownDifference {
  readonly name: string
  readonly reason: string
  /** The only release that differs. By default, both do. */
  readonly release?: Release
  readonly applies: (step: DifferentialStep, ours: readonly Observation[], theirs: readonly Observation[]) => boolean
  /** Whether only Apache ZooKeeper consumes a zxid. Later comparisons skip it. */
  readonly usesZxid?: true
  /**
   * Whether to close a connection to zab when Apache ZooKeeper has closed its counterpart. This keeps both servers in
   * the same state.
   */
  readonly isClosedToo?: true
}

const CREATIONS: readonly number[] = [1, 15, 19, 21]
const WRITES: readonly number[] = [...CREATIONS, 2, 5, 7, 14]

/** Compares responses, ignoring the zxids in their headers. */
const isSameExceptZxids = (ours: readonly Observation[], theirs: readonly Observation[]): boolean => {
  const withoutZxid = ({ text }: Observation): string => text.replace(/ zxid=\S+/, '')
  return isDeepStrictEqual(ours.map(withoutZxid), theirs.map(withoutZxid))
}

/**
 * Returns the connections that only Apache ZooKeeper closed. Skips a connection if zab sent anything but ping responses
 * on it.
 */
export const onlyClosedByApache = (ours: readonly Observation[], theirs: readonly Observation[]): readonly number[] =>
  theirs.flatMap(({ text }) => {
    const connection = /^connection (\d+): closed$/.exec(text)?.[1]
    const responses = ours.filter((each) => each.text.startsWith(`connection ${connection}: `))
    return connection !== undefined && responses.every((each) => each.text.includes(': xid=-2 '))
      ? [Number(connection)]
      : []
  })

const isSameExceptConnections = (
  connections: readonly number[],
  ours: readonly Observation[],
  theirs: readonly Observation[],
): boolean => {
  const others = (observations: readonly Observation[]): string =>
    observations
      .flatMap(({ text }) => (connections.some((each) => text.startsWith(`connection ${each}: `)) ? [] : [text]))
      .join('\n')
  return others(ours) === others(theirs)
}

/** Returns whether the responses match when zab's error code `error` is treated as the code `other`. */
const isSameExceptError = (
  error: number,
  other: number,
  ours: readonly Observation[],
  theirs: readonly Observation[],
): boolean =>
  isSameText(
    ours.map(({ text }) => text.replace(new RegExp(` err=${error}$`), ` err=${other}`)),
    theirs,
  )

const isSameText = (texts: readonly string[], observations: readonly Observation[]): boolean =>
  texts.length === observations.length && texts.every((text, index) => text === observations[index]?.text)

/** Returns zab's observations as this release would report them. In ZooKeeper 3.8, watch events have zxid −1. */
export const asRelease = (release: Release, ours: readonly Observation[]): readonly Observation[] =>
  release === '3.9'
    ? ours
    : ours.map((each) => ({ ...each, text: each.text.replace(/ xid=-1 zxid=\S+/, ' xid=-1 zxid=-1') }))

/** Returns whether the observations are equal after some events for existing nodes are removed from `theirs`. */
const isSameExceptExtraEvents = (ours: readonly Observation[], theirs: readonly Observation[]): boolean => {
  let matched = 0
  for (const { text } of theirs)
    if (text === ours[matched]?.text) matched += 1
    else if (!/ event type=[134] /.test(text)) return false
  return matched === ours.length
}

/** Removes the one child from a stat of /zookeeper/config, which alone has the czxid 0 and the version −1. */
const withoutHistoryId = (text: string): string =>
  text.replace(
    /(czxid=0 \S+) pzxid=-\d+ (\S+ \S+) versions=-1\/1\/(\S+ \S+ \S+) children=1/,
    '$1 pzxid=0 $2 versions=-1/0/$3 children=0',
  )

export const knownDifferences: readonly KnownDifference[] = [
  {
    name: 'setWatches reports no missed event for a node that the client may not read',
    reason: 'Apache ZooKeeper 3.8 does not check the ACL for missed events.',
    release: '3.8',
    applies: (step, ours, theirs) => step.kind === 'setWatches' && isSameExceptExtraEvents(ours, theirs),
  },
  {
    name: 'checkWatches considers only the caller’s watches',
    reason: 'Apache ZooKeeper 3.8 returns OK if any client watches the path. Later releases check the owner.',
    release: '3.8',
    applies: (step, ours, theirs) =>
      step.kind === 'requests' &&
      step.requests.every(({ op }) => op === 'checkWatches') &&
      isSameExceptError(-121, 0, ours, theirs),
  },
  {
    name: 'a write that cannot be decoded uses no zxid',
    reason:
      'The receiving server rejects the write locally. Apache ZooKeeper may propose an error transaction instead.',
    applies: (step, ours, theirs) =>
      step.kind === 'frame' &&
      WRITES.includes(step.opcode) &&
      ours.some(({ text }) => text.endsWith('err=-5')) &&
      isSameExceptZxids(ours, theirs),
    usesZxid: true,
  },
  {
    name: 'a create with a null path is a decoding error in every mode',
    reason: 'Apache ZooKeeper validates the mode before the path, and returns −6 or −8 for a bad mode.',
    applies: (step, ours, theirs) =>
      step.kind === 'frame' &&
      CREATIONS.includes(step.opcode) &&
      step.body.startsWith('ffffffff') &&
      ours.some(({ text }) => text.endsWith('err=-5')) &&
      isSameExceptZxids(
        ours,
        theirs.map((each) => ({ ...each, text: each.text.replace(/err=-[68]$/, 'err=-5') })),
      ),
    usesZxid: true,
  },
  {
    name: 'an ACL with a null identity is invalid',
    reason: 'Apache ZooKeeper returns INVALIDACL for a null scheme, but −5 for a null identity. Both consume a zxid.',
    applies: (step, ours, theirs) =>
      step.kind === 'frame' &&
      (CREATIONS.includes(step.opcode) || step.opcode === 7) &&
      isSameExceptError(-114, -5, ours, theirs),
  },
  {
    name: 'a malformed reconfiguration fails with BADARGUMENTS',
    reason: 'Apache ZooKeeper does not handle a non-numeric server id and reports a decoding error.',
    applies: (step, ours, theirs) => step.kind === 'reconfigure' && isSameExceptError(-8, -5, ours, theirs),
  },
  {
    name: 'members with the same address are rejected with BADARGUMENTS',
    reason: 'Apache ZooKeeper allows the duplicate address and fails only because the members are not connected.',
    applies: (step, ours, theirs) =>
      step.kind === 'reconfigure' &&
      (step.joining ?? step.newMembers)?.split('127.0.0.1:1:2').length === 3 &&
      isSameExceptError(-8, -13, ours, theirs),
  },
  {
    name: 'a swap of two voters fails with BADARGUMENTS',
    reason: 'Apache ZooKeeper allows it, and fails only because the new voter is not connected. See RECFG-1.',
    applies: (step, ours, theirs) =>
      step.kind === 'reconfigure' &&
      step.newMembers?.startsWith('server.2=') === true &&
      isSameExceptError(-8, -13, ours, theirs),
  },
  {
    name: 'the configuration node of an ensemble has one child',
    reason: 'Apache ZooKeeper draws no id for its history (RECV-16.7).',
    applies: (_, ours, theirs) =>
      isSameText(
        ours.map(({ text }) => withoutHistoryId(text)),
        theirs,
      ),
  },
  {
    name: 'the initial configuration node has the zxid and the time of the first entry',
    reason:
      'Apache ZooKeeper does not log its first voters (RECFG-9), and each of its servers uses its own start time.',
    applies: (_, ours, theirs) =>
      isSameText(
        ours.map(({ text }) =>
          withoutHistoryId(text)
            .replace(/version=-\d+"/, 'version=0"')
            .replace(/ mzxid=-\d+ (.*) mtime=its/, ' mzxid=0 $1 mtime=local'),
        ),
        theirs,
      ),
  },
  {
    name: 'a login with an empty user name fails with AUTHFAILED',
    reason: 'Apache ZooKeeper does not handle the exception from the Java library and disconnects without a response.',
    applies: (step, ours, theirs) =>
      step.kind === 'login' &&
      step.user === '' &&
      isSameText(
        ours.flatMap(({ text }) => (text.includes(' err=-115 ') ? [] : [text])),
        theirs,
      ),
  },
  {
    name: 'echoed strings are valid UTF-8',
    reason: 'Apache ZooKeeper encodes a supplementary character as two three-byte surrogates, which is invalid UTF-8.',
    applies: (_, ours, theirs) => {
      const asJava = ({ text }: Observation): string => text.replaceAll('\u{1f600}', '\ufffd'.repeat(6))
      return ours.length === theirs.length && ours.every((each, index) => asJava(each) === theirs[index]?.text)
    },
  },
  {
    name: 'a wrong password does not close the session’s existing connection',
    reason:
      'Apache ZooKeeper closes the old connection before checking the password, so a guessed id disconnects a client.',
    applies: (step, ours, theirs) => {
      const closed = onlyClosedByApache(ours, theirs)
      const isRefused = step.kind === 'connect' && (step.claim === 'wrong password' || step.claim === 'null password')
      return (
        isRefused && closed.length === 1 && !closed.includes(step.on) && isSameExceptConnections(closed, ours, theirs)
      )
    },
    isClosedToo: true,
  },
  {
    name: 'a resumed session keeps its first timeout',
    reason: 'Apache ZooKeeper grants the requested timeout, which a later leader does not know (SESS-7.4).',
    applies: (step, ours, theirs) =>
      step.kind === 'connect' &&
      step.claim === 'right password' &&
      isSameText(
        theirs.map(({ text }) => text.replace(/ timeout=[1-9]\d* /, ` timeout=${CONNECT.timeoutMs} `)),
        ours,
      ),
  },
]

/*
 * The tables exclude the cases below, because they leave the two servers with different trees or connections. The
 * behavior of Apache ZooKeeper was observed with 3.8.0.
 * - The requests that divergences.ts tests individually.
 * - Invalid requests for which Apache ZooKeeper has no defined response.
 * - A null path in a multi. Both return −5, but Apache ZooKeeper appends an end marker.
 * - Writes pipelined after a setACL. Apache ZooKeeper checks the old ACL while the node has pending changes.
 * - Pipelined writes, or several writes in a multi, under a quota. See divergences.ts.
 * - A null SASL token. Apache ZooKeeper disconnects. Zab treats it as an empty token, which starts an exchange.
 * - A setWatches with valid paths before a null path. Apache ZooKeeper registers the valid paths and returns −5.
 * - A persistent watch on a null path. Apache ZooKeeper registers it, but it never fires.
 * - A sync between pipelined writes. In both servers, its response may carry the zxid of a later write.
 * - Pings and auth requests between pipelined requests. Their responses can overtake others.
 * - Watches on several ephemeral nodes of a session that ends. The order of the events is unspecified.
 * - Session expiry and TTL expiry. Both depend on timing.
 *
 * side.ts does not compare the zxids that zab repeats for a client that restores its watches (SESS-9).
 *
 * With ZooKeeper 3.8, the tables also avoid the cases that docs/compatibility.md lists as changed in 3.9.6.
 */
