/** Builds the reports of an ensemble whose server N runs on the host hN. */
import { type Report, reportOf } from '../../../src/admin/report.js'
import { view } from '../../admin/view.js'

export interface Situation {
  readonly voters?: readonly number[]
  readonly observers?: readonly number[]
  /** The first voter that is not down leads. */
  readonly down?: readonly number[]
  /** Servers that the leader counts, but that do not respond. */
  readonly silent?: readonly number[]
  /** The counter of the configuration's version. */
  readonly version?: number
  readonly hosts?: Readonly<Record<number, string>>
  readonly [id: number]: Partial<Report>
}

/** Returns the text of the situation's configuration. */
export const textOf = ({ hosts, observers = [], version = 5, voters = [1, 2, 3] }: Situation): string => {
  const lineOf = (role: string) => (id: number) => `server.${id}=${hosts?.[id] ?? `h${id}`}:2888:3888:${role};2281\n`
  const lines = [...voters.map(lineOf('participant')), ...observers.map(lineOf('observer'))]
  return `${lines.join('')}version=${(2 ** 32 + version).toString(16)}`
}

const BASE = reportOf(view)

/** Returns the reports of the servers that respond. */
export const reportsIn = (situation: Situation): readonly Report[] => {
  const { down = [], observers = [], silent = [], voters = [1, 2, 3] } = situation
  const ids = [...voters, ...observers]
  const leader = voters.find((id) => !down.includes(id))
  const statusOf = (id: number): string =>
    down.includes(id) ? 'disconnected' : id === leader ? 'leading' : voters.includes(id) ? 'following' : 'observing'
  return ids
    .filter((id) => ![...down, ...silent].includes(id))
    .map((id) => ({
      ...BASE,
      ...{ id, startedAtMs: id, role: id === leader ? 'leader' : 'follower', problem: undefined, lastId: 0 },
      configurations: [textOf(situation)],
      members: ids.map((member) => ({ id: member, status: statusOf(member) })),
      paths: ids.map((to) => ({ to, problem: undefined })),
      ...situation[id],
    }))
}
