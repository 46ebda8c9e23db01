/** The I/O of `zab member`: the servers' client ports, and the folders of `zab init`. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { MemberRequest, Workstation } from '../../../src/operator/members/change-members.js'
import { type LiveEnsemble, standingOf } from '../../../src/operator/members/live-ensemble.js'
import { isError } from '../../../src/client/node/index.js'
import { lineOf } from '../../../src/configuration/server-lines.js'
import type { Member } from '../../../src/core/configuration.js'
import { toBigInt } from '../../../src/core/zxid.js'
import type { Address } from '../../../src/service/configuration/host.js'
import { connectStringOf } from '../../../src/operator/folders/client-files.js'
import { issueServer, refreshFolders } from '../../../src/operator/folders/commands.js'
import { readEnsemble } from '../../../src/operator/folders/read.js'
import type { Outcome } from '../../../src/operator/folders/refusal.js'
import {
  addressesIn,
  type ExistingEnsemble,
  highestOf,
  type LiveMembers,
} from '../../../src/operator/folders/roster.js'
import type { NewHost } from '../../../src/operator/folders/server-specs.js'
import type { Written } from '../../../src/operator/folders/write.js'
import { folderHost } from '../init/host.js'
import { type AccessFlags, accessOf } from '../client/credentials.js'
import { open } from '../client/open.js'
import { networkOf } from '../client/network.js'
import { askForReports, REPORT_TIMEOUT_MS } from '../../../src/operator/survey/access.js'

export interface WorkstationOptions {
  /** The directory that `zab init` wrote. */
  readonly out: string
  /** The addresses in the client file. */
  readonly addresses: readonly Address[]
  readonly access: AccessFlags
  readonly newHost: NewHost | undefined
  readonly show: Workstation['show']
  /** Receives the directory after each change, with what the operator must know about it. */
  readonly onWritten: (written: Written) => void
}

/** Returns the real workstation. It reads the folders anew for each step, and rejects if they have become unusable. */
export const makeWorkstation = ({
  access,
  addresses,
  newHost,
  onWritten,
  out,
  show,
}: WorkstationOptions): Workstation => ({
  survey: async () => askForReports(networkOf(access), [...addresses, ...addressesIn(await mustRead(out))]),
  issue: async (live, leaving) => {
    if (newHost === undefined) return left('no host given')
    const issued = await issueServer(folderHost, out, newHost, liveMembersOf(live), leaving?.id)
    if (isLeft(issued)) return left(issued.left.message)
    onWritten(issued.right)
    return right(issued.right.member)
  },
  refresh: async (live) => onWritten(orThrow(await refreshFolders(folderHost, out, liveMembersOf(live)))),
  request: (live, request) => send(live, request, access),
  show,
  sleep: (ms) => sleep(ms),
  nowMs: () => performance.now(),
})

/** Reads the folders, and throws if they are unusable. */
const mustRead = async (out: string): Promise<ExistingEnsemble> => orThrow(await readEnsemble(folderHost, out))

const orThrow = <A>(outcome: Outcome<A>): A => {
  if (isLeft(outcome)) throw new Error(outcome.left.message)
  return outcome.right
}

const liveMembersOf = ({ configuration, leader, reports }: LiveEnsemble): LiveMembers => ({
  configuration,
  ensembleId: leader.ensembleId,
  lastId: highestOf(reports.flatMap(({ lastId }) => lastId ?? [])),
  sessionKeyIds: leader.keys.map(({ id }) => id),
  unproven: [],
})

const REQUEST_TIMEOUT_MS = 10_000

/** Prefers the leader, where the admin's certificate suffices even if the password file is outdated. */
const send = async (
  live: LiveEnsemble,
  { joining, leaving }: MemberRequest,
  access: AccessFlags,
): Promise<Either<string, void>> => {
  const ready = live.configuration.members.filter((member) => standingOf(live, member) === 'Ready')
  const leaders = ready.filter(({ id }) => id === live.leader.id)
  const options = { ...accessOf(access), connectTimeoutMs: REPORT_TIMEOUT_MS, requestTimeoutMs: REQUEST_TIMEOUT_MS }
  const openAt = (members: readonly Member[]) => open(connectStringOf({ members }), options)
  try {
    // With `leaderServes=no`, the leader accepts no client.
    const client = await openAt(leaders).catch(() => openAt(ready))
    const change = {
      joining: joining && [lineOf(joining)],
      leaving: leaving === undefined ? undefined : [leaving],
      version: toBigInt(live.configuration.version),
    }
    await client.reconfig(change).finally(() => client.close())
    return right(undefined)
  } catch (error) {
    if (!isError(error)) throw error
    return left(error.message)
  }
}
