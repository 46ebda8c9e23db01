/** The mutated server. A museum bug replaces some rules, wraps the step function, or does both. */
import { catalogue } from '../../../dist/simulation/museum/catalogue.js'
import { rules } from '../../../dist/src/core/rules.js'
import * as server from '../../../dist/src/server/server.js'

const { variation } = catalogue[process.env.ZAB_BUG]
Object.assign(rules.premises, variation.rules?.premises)

export const { step } = variation.program ?? server
