/** The reasons for which `zab member` stops, each with its remedy. */
import { REVOKED_KEY } from '../../configuration/revocations.js'
import type { Member, ServerId } from '../../core/configuration.js'
import { type Address, showAddress } from '../../addresses/host-port.js'
import { type Drift, showDrift } from '../survey/drift.js'

export type Refusal =
  | { readonly code: 'no-leader' | 'not-reconfigurable' | 'sole-voter' | 'withdrawn' }
  | {
      readonly code: 'alias' | 'already-member' | 'too-few-voters' | 'voter-down' | 'voter-silent'
      readonly member: Member
    }
  | { readonly code: 'other-role' | 'name-in-use'; readonly old: Member }
  | { readonly code: 'not-successor'; readonly member: Member; readonly old: Member }
  | { readonly code: 'other-settings'; readonly member: Member; readonly drift: readonly Drift[] }
  | { readonly code: 'address-in-use'; readonly address: Address }
  | { readonly code: 'not-member' | 'unknown-server'; readonly id: ServerId }
  | { readonly code: 'unrecorded'; readonly member: Member; readonly problem: string }
  | { readonly code: 'broken-path' | 'request-failed' | 'no-directory' | 'no-folder'; readonly problem: string }

/** Returns whether the reason may end without the operator, for example with an election or a restart. */
export const isTransient = ({ code }: Refusal): boolean => TRANSIENT.includes(code)

const TRANSIENT: readonly Refusal['code'][] = [
  'broken-path',
  'name-in-use',
  'no-leader',
  'not-reconfigurable',
  'request-failed',
  'unrecorded',
  'voter-down',
  'voter-silent',
]

/** Returns the id and the host of a member, for a message. */
export const nameOf = ({ id, host }: Member): string => `server ${id} (${host})`

const THEN_REPEAT = 'and then repeat this command'

/** Returns the reason and the remedy. `zab` is the command line that runs this installation. */
export const showRefusal = (refusal: Refusal, zab = 'zab'): string => {
  switch (refusal.code) {
    case 'no-leader':
      return `found no leader that can change the members. Run ${zab} status, resolve its findings, ${THEN_REPEAT}`
    case 'not-reconfigurable':
      return `the ensemble does not use reconfiguration with majority quorums. If its zoo.cfg has reconfigEnabled=false, change that as in docs/operate.md#change-a-setting. Otherwise, follow docs/hand-written.md`
    case 'sole-voter':
      return (
        'a sole voter cannot promote another server. To grow, stop it, and restore its backup on three hosts, as in ' +
        'docs/runbook.md#restore'
      )
    case 'withdrawn':
      return 'another command has removed the new server. Stop that server if it runs, and erase its data'
    case 'already-member':
      return `${nameOf(refusal.member)} is a member already. Name a new host`
    case 'not-successor':
      return (
        `${nameOf(refusal.member)} is a member already, and no command in this directory has added it in place of ` +
        `${nameOf(refusal.old)}. Name a new host. If another copy of the directory has begun this replacement, repeat the command there. ` +
        `Without that copy, wait until ${zab} status shows server ${refusal.member.id} as ready, and run ${zab} member remove ${refusal.old.id}`
      )
    case 'alias':
      return `that name leads to the host of ${nameOf(refusal.member)}. Name a new host. For a second server on that host, use the name ${refusal.member.host} with other ports`
    case 'address-in-use':
      return `a server already responds at ${showAddress(refusal.address)}. Name a new host. If that server is one that you have removed, stop it, erase its files, ${THEN_REPEAT}`
    case 'unknown-server':
      return `this directory knows no server ${refusal.id}. Take the id from ${zab} status. If it shows that id, first run ${zab} member refresh`
    case 'not-member':
      return `server ${refusal.id} is not a member. Take the id from ${zab} status, or omit --replace`
    case 'too-few-voters':
      return `without ${nameOf(refusal.member)}, fewer than three voters would remain. First add a voter with ${zab} member add HOST`
    case 'voter-down': {
      const { id } = refusal.member
      return (
        `${nameOf(refusal.member)} is a voter, and is not ready. Start it, ${THEN_REPEAT}. ` +
        `If it is the only lost voter, first run ${zab} member add HOST --replace ${id}. If several are lost, first run ${zab} member remove ${id}`
      )
    }
    case 'voter-silent':
      return `${nameOf(refusal.member)} does not respond at its client port, although the leader counts it. Open that port to this machine, ${THEN_REPEAT}`
    case 'other-role':
      return refusal.old.role === 'observer'
        ? `${nameOf(refusal.old)} is an observer. To replace it with an observer, add --observer. To get a voter instead, run ${zab} member remove ${refusal.old.id}, and omit --replace`
        : `${nameOf(refusal.old)} is a voter. To replace it, omit --observer`
    case 'other-settings':
      if (refusal.drift.some(({ key }) => key === REVOKED_KEY))
        return `${nameOf(refusal.member)} stays an observer, because it has other revocations than the voters. Install each folder's authority.pem on its host, ${THEN_REPEAT}`
      return (
        `${nameOf(refusal.member)} stays an observer, because its settings differ from those of every voter: ${refusal.drift.map(showDrift).join('; ')}. ` +
        "This directory may be an old copy. Put the voters' values into its source/settings.cfg, and into zoo.cfg on the new host. " +
        `Restart that server, ${THEN_REPEAT}`
      )
    case 'name-in-use':
      return `${nameOf(refusal.old)} still serves under that name. Give the new host a new name`
    case 'unrecorded':
      return `${nameOf(refusal.member)} has not recorded the members: ${refusal.problem}. Any change that this command has printed is in effect. Correct that server, ${THEN_REPEAT}`
    case 'broken-path':
      return `the remaining voters might elect no leader, because ${refusal.problem}. Repair that path, ${THEN_REPEAT}`
    case 'request-failed':
      return `the request has failed: ${refusal.problem}. Look for reconfig.refused in the leader's log, ${THEN_REPEAT}`
    case 'no-directory':
    case 'no-folder':
      return refusal.problem
  }
}
