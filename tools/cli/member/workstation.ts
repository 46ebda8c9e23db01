/** The I/O of `zab member`: the servers' client ports, and the folders of `zab init`. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Either, getOrElse, isLeft, left, right } from 'fp-ts/lib/Either.js'
import {
  advertisedEnsembleOf,
  advertisedMemberOf,
  type ServerSpec,
} from '../../../src/operator/folders/server-specs.js'
import type { MemberRequest, Workstation } from '../../../src/operator/members/change-members.js'
import { type LiveEnsemble, standingOf } from '../../../src/operator/members/live-ensemble.js'
import { isError } from '../../../src/client/node/index.js'
import { lineOf } from '../../../src/configuration/server-lines.js'
import type { Member } from '../../../src/core/configuration.js'
import { toBigInt } from '../../../src/core/zxid.js'
import { codeOf } from '../../../src/host/runtime/problem.js'
import type { Address } from '../../../src/service/configuration/host.js'
import { reportedIdOf, sessionKeysOf } from '../../../src/service/session-key.js'
import { connectStringOf } from '../../../src/operator/folders/client-files.js'
import {
  type ExistingEnsemble,
  highestOf,
  readExistingEnsemble,
  readSharedSettings,
} from '../../../src/operator/folders/existing-ensemble.js'
import { checkAuthorityFiles } from '../../../src/operator/folders/layout.js'
import { refreshFolders } from '../../../src/operator/folders/refresh.js'
import {
  checkAddresses,
  checkSharedHosts,
  type HostEntry,
  withFreePorts,
} from '../../../src/operator/folders/server-specs.js'
import { type AccessFlags, accessOf } from '../client/credentials.js'
import { open } from '../client/open.js'
import { networkOf } from '../client/network.js'
import { addressesIn } from '../status/ask.js'
import { askForReports, REPORT_TIMEOUT_MS } from '../../../src/operator/survey/access.js'

/** The host that `zab member add` names. */
export type NewHost = HostEntry & { readonly client: number }

export interface WorkstationOptions {
  /** The directory that `zab init` wrote. */
  readonly out: string
  /** The addresses in the client file. */
  readonly addresses: readonly Address[]
  readonly access: AccessFlags
  readonly newHost: NewHost | undefined
  readonly show: Workstation['show']
}

/** Returns the real workstation. It reads the folders anew for each step, and rejects if they have become unusable. */
export const makeWorkstation = ({ access, addresses, newHost, out, show }: WorkstationOptions): Workstation => ({
  survey: () => askForReports(networkOf(access), [...addresses, ...addressesIn(mustRead(out))]),
  issue: async (live, leaving) =>
    newHost === undefined ? left('no host given') : issue(mustRead(out), newHost, live, leaving),
  refresh: ({ configuration, leader }) => {
    refreshFolders(mustRead(out), configuration, leader.ensembleId)
    return Promise.resolve()
  },
  request: (live, request) => send(live, request, access),
  show,
  sleep: (ms) => sleep(ms),
  nowMs: () => performance.now(),
})

/** Reads the folders, and throws if they are unusable. */
export const mustRead = (out: string): ExistingEnsemble =>
  getOrElse((problem: string): ExistingEnsemble => {
    throw new Error(problem)
  })(readExistingEnsemble(out))

const issue = async (
  existing: ExistingEnsemble,
  host: NewHost,
  { configuration, leader, reports }: LiveEnsemble,
  leaving: Member | undefined,
): Promise<Either<string, Member>> => {
  const shared = readSharedSettings(existing)
  if (isLeft(shared)) return shared
  const staying = configuration.members.filter(({ id }) => id !== leaving?.id).map((member) => specOf(member, existing))
  // The servers know later ids if the folders are an old copy.
  const used = [...configuration.members.map((member) => member.id), ...reports.flatMap(({ lastId }) => lastId ?? [])]
  const id = highestOf([existing.lastId, ...used]) + 1
  const spec: ServerSpec = { id, role: 'observer', ...withFreePorts(host, staying) }
  const specs = [...staying, spec]
  const keyIds = sessionKeysOf(shared.right.sessionSecrets).map(reportedIdOf)
  const problem =
    checkAuthorityFiles(existing.out) ??
    checkSharedHosts(specs, existing) ??
    checkAddresses(specs) ??
    (keyIds.join() === leader.keys.map((key) => key.id).join()
      ? undefined
      : `sessionSecrets in ${existing.folders[0].file} is not the leader's. Set the current value in all folders`)
  if (problem !== undefined) return left(problem)
  const { writeAddedServer } = await import('../../../src/operator/folders/folders.js')
  try {
    await writeAddedServer(spec, advertisedEnsembleOf(specs), leader.ensembleId, shared.right, existing)
    return right(advertisedMemberOf(spec))
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error
    return left(`another command has just taken the id ${id}. Wait until it has finished, and then repeat this command`)
  }
}

/** Only a server's folder has its HTTP ports. */
const specOf = ({ clientAddress, electionPort, host, id, quorumPort, role }: Member, { folders }: ExistingEnsemble) => {
  const own = folders.find(({ spec }) => spec.id === id)?.spec
  return { ...own, id, role, host, client: clientAddress?.port ?? 0, quorum: quorumPort, election: electionPort }
}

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
