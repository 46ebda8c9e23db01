/** What `zab fuzz --node` checks, in plain words. */
import type { Stage } from '../../simulation/schedules/stages.js'
import { STAGE } from '../../simulation/schedules/stages.js'
import type { Violation } from '../../simulation/world/state.js'

export type Finding = Omit<Violation, 'atMs'>

/** The definition of each id that a report can have. */
export const DEFINITIONS: Readonly<Record<string, string>> = {
  AGREEMENT: 'all servers deliver the same values in the same order, also after a crash',
  INTEGRITY: 'a server delivers only submitted values, which a primary has broadcast if the program reports broadcasts',
  'TOTAL-ORDER': 'a server delivers each value once, and in the same place as the others',
  'LOCAL-PRIMARY-ORDER': 'a server delivers the values of one epoch in the order of their broadcast, and skips none',
  'GLOBAL-PRIMARY-ORDER': 'a server delivers the values of an earlier epoch before those of a later one',
  'PRIMARY-INTEGRITY':
    'before a primary broadcasts, it has delivered every value of an earlier epoch that any server will deliver',
  'UNIQUE-PRIMARY': 'only one server broadcasts in each epoch',
  DURABILITY:
    'a value is on the disks of a majority before it is delivered or acknowledged, so that it outlives the leader',
  LIVENESS: 'a connected majority delivers new values, even if the other servers stay down or isolated',
  'UNIQUE-LEADER': 'only one server leads each term',
  'CLIENT-ACK': 'the servers deliver every acknowledged value',
  'CLIENT-REFUSAL': 'no server delivers a refused value',
  'CLIENT-READ': 'a read includes only delivered values, and every value that was acknowledged or read before it began',
}

/** What to do if a correct program can violate the property. */
export const ADVICE: Readonly<Record<string, string>> = {
  'PRIMARY-INTEGRITY': 'Raft does not promise this. To check a Raft as it is, report no broadcast (docs/node.md)',
  'CLIENT-REFUSAL': 'After a timeout or a lost leadership, the outcome is unknown. Report nothing then (docs/node.md)',
  'CLIENT-READ': 'Count only delivered values, and answer only with a read that the library calls linearizable',
}

/** The properties that only the optional reports can show. Each counts as checked once a run has checked such a report. */
export const CLAIMS: readonly string[] = ['UNIQUE-LEADER', 'CLIENT-ACK', 'CLIENT-REFUSAL', 'CLIENT-READ']

/** The properties that only `broadcast` actions can show. */
const PRIMARY_ORDER = ['LOCAL-PRIMARY-ORDER', 'GLOBAL-PRIMARY-ORDER', 'PRIMARY-INTEGRITY', 'UNIQUE-PRIMARY']
const DURABILITY_STAGES: readonly Stage[] = [STAGE.broadcast, STAGE.catchUp, STAGE.everything]

export const checksDurability = (stage: Stage): boolean => DURABILITY_STAGES.includes(stage)

/** Returns the ids of the properties that a run cannot violate. */
export const uncheckedProperties = (stage: Stage, hasPrimaryOrder: boolean): readonly string[] => [
  ...(hasPrimaryOrder ? [] : PRIMARY_ORDER),
  ...(checksDurability(stage) ? [] : ['DURABILITY']),
]

/** Returns one sentence per reason why these properties were not checked. */
export const explainUnchecked = (ids: readonly string[]): readonly string[] => {
  const unreported = ids.filter((id) => id !== 'DURABILITY')
  return [
    ...(unreported.length === 0 ? [] : [`${showList(unreported)}, for lack of the program's reports (docs/node.md)`]),
    ...(ids.includes('DURABILITY') ? ['DURABILITY, because this stage does not require it'] : []),
  ]
}

/** True for a violation that usually leads to a disagreement. The run goes on, because that is easier to understand. */
export const isEarlySign = ({ clause }: Finding): boolean =>
  clause === 'PRIMARY-INTEGRITY' || clause === 'UNIQUE-PRIMARY'

const LIST = new Intl.ListFormat('en-GB')

/** Returns a text such as `1, 2 and 3`. */
export const showList = (ids: readonly (number | string)[]): string => LIST.format(ids.map(String))

/** Returns the submitted values that occur in a text. No check looks into messages or records. */
export const valuesIn = (text: string): readonly string[] => text.match(/(?<![a-z])v\d+/gi) ?? []
