/** All scenarios, in a convenient order for implementing a new server. Generated programs cover their combinations. */
import { access } from './scenarios/access.js'
import { aclChanges } from './scenarios/acl-changes.js'
import { creations } from './scenarios/create.js'
import { data } from './scenarios/data.js'
import { deletions } from './scenarios/delete.js'
import { ephemerals } from './scenarios/ephemerals.js'
import { expiries } from './scenarios/expiry.js'
import { extendedNodes } from './scenarios/extended-nodes.js'
import { invalidRequests } from './scenarios/invalid.js'
import { multis } from './scenarios/multi.js'
import { others } from './scenarios/others.js'
import { persistentWatches } from './scenarios/persistent-watches.js'
import { sessions } from './scenarios/sessions.js'
import { values } from './scenarios/values.js'
import { watches } from './scenarios/watches.js'
import type { Scenario } from './scenario.js'

export const scenarios: readonly Scenario[] = [
  ...creations,
  ...deletions,
  ...data,
  ...access,
  ...aclChanges,
  ...sessions,
  ...ephemerals,
  ...expiries,
  ...watches,
  ...multis,
  ...persistentWatches,
  ...extendedNodes,
  ...values,
  ...others,
  ...invalidRequests,
]
