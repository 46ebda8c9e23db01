/** Reconfigurations of a one-member ensemble. Each one is a no-op, is invalid, or adds a server that is not running. */
import type { DifferentialStep } from '../step.js'
import { OWN } from '../step.js'
import { superuserAuth } from './access.js'
import { getData, send } from './requests.js'

const CONFIGURATION = '/zookeeper/config'

/** The addresses of a server that is not running. */
const ABSENT = '127.0.0.1:1:2:participant;127.0.0.1:3'

const JOINING = [
  `server.1=${OWN}`,
  `server.1=${OWN},server.1=${OWN}`,
  `server.2=${ABSENT}`,
  `server.2=${ABSENT},server.3=${ABSENT}`,
  `server.2=${ABSENT.replace('participant', 'observer')}`,
  'server.2=127.0.0.1:1:2',
  'server.2=127.0.0.1:1;3',
  'server.x=127.0.0.1:1:2;3',
  'server.1',
  'nonsense',
  '=',
] as const

const MEMBERS = [
  `server.1=${OWN}`,
  `server.1=${OWN}\n`,
  `server.1=${OWN},server.2=${ABSENT}`,
  `server.2=${ABSENT}`,
  `server.1=${OWN},version=5`,
  'nonsense',
] as const

const NO_CHANGE = { kind: 'reconfigure', on: 0, joining: null, leaving: null, newMembers: null, from: 'any' } as const

const CHANGES = [
  {},
  { joining: '', leaving: '' },
  ...JOINING.map((joining) => ({ joining })),
  ...['1', '2', '1,2', 'x', '2,2'].map((leaving) => ({ leaving })),
  ...['1', '2'].map((leaving) => ({ joining: `server.1=${OWN}`, leaving })),
  ...MEMBERS.map((newMembers) => ({ newMembers })),
]

/** The first attempt lacks the permission. */
export const reconfigurations: readonly DifferentialStep[] = [
  NO_CHANGE,
  ...send([{ op: 'getACL', path: CONFIGURATION }, superuserAuth]),
  ...CHANGES.flatMap((change) =>
    (['unknown', 'last', 'any'] as const).flatMap((from) => [
      ...send([getData(CONFIGURATION)], 1),
      { ...NO_CHANGE, ...change, from },
    ]),
  ),
]
