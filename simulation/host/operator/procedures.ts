/** The code of src/operator that a run calls. simulation/bugs replaces one procedure to inject a bug. */
import { backUp } from '../../../src/operator/backup/back-up.js'
import { prepareRestore, renewCertificates } from '../../../src/operator/folders/commands.js'
import { createEnsemble } from '../../../src/operator/folders/create.js'
import { changeMembers } from '../../../src/operator/members/change-members.js'
import { restore } from '../../../src/operator/restore/restore.js'

export const PROCEDURES = { backUp, changeMembers, createEnsemble, prepareRestore, renewCertificates, restore } as const

export type Procedures = typeof PROCEDURES
