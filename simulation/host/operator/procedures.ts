/** The code of src/operator that a run calls. simulation/bugs replaces one procedure to inject a bug. */
import { backUp } from '../../../src/operator/backup/back-up.js'
import { changeMembers } from './member-loop.js'
import { restore } from '../../../src/operator/restore/restore.js'

export const PROCEDURES = { backUp, changeMembers, restore } as const

export type Procedures = typeof PROCEDURES
