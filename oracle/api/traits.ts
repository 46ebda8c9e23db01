/**
 * Names what a scenario uses beyond single, successful, basic requests. A shrunk program needs all its traits to show
 * its difference, so a program that lacks one of them avoids that difference.
 */
import type { Request } from '../../src/service/request.js'
import { addWatchMode } from '../../src/service/watcher-type.js'
import { featuresOfOperation, LOOPBACK_ACLS } from './features.js'
import type { Operation, ScenarioStep } from './scenario.js'
import { hasRestrictedAcl, isResumption, isWrite, operationsOf, resultsIn, ROOT, textIn } from './scenario.js'

/** A feature, an expected error, or a property of a request. It has no white space. */
export type Trait = string

export const WRITE_BEHIND_SET_ACL: Trait = 'write-behind-setACL'

/** Every program needs these, to build a tree and to look at it. */
const BASIC = ['create', 'getData', 'OK', 'NONODE', 'RUNTIMEINCONSISTENCY']

/** Returns the sorted traits of the steps from the index `first` on. */
export const traitsOf = (steps: readonly ScenarioStep[], first = 0): readonly Trait[] => {
  const traits = steps.slice(first).flatMap((step, at) => {
    if (isResumption(step)) return ['reconnect']
    if (step.kind === 'reply') return [step.reply, ...resultsIn(step.reply)].map(({ err }) => textIn(err, 'OK'))
    if (step.kind !== 'send') return []
    const inFlight = pipelineBefore(steps, first + at)
    const operations = operationsOf(step.request)
    const isBehindSetAcl = inFlight.some(({ op }) => op === 'setACL') && operations.some(isWrite)
    const own = trueKeys({ pipeline: inFlight.length > 0, [WRITE_BEHIND_SET_ACL]: isBehindSetAcl })
    return [step.request.op, ...own, ...operations.flatMap(traitsOfOperation)]
  })
  return [...new Set(traits)].filter((trait) => !BASIC.includes(trait)).toSorted()
}

const pipelineBefore = (steps: readonly ScenarioStep[], index: number): readonly Request[] => {
  const previous = steps[index - 1]
  return previous?.kind === 'send' ? [...pipelineBefore(steps, index - 1), previous.request] : []
}

const traitsOfOperation = (operation: Request | Operation): readonly Trait[] => {
  const acl = ('acl' in operation && operation.acl) || []
  return [
    ...featuresOfOperation(operation),
    ...acl.flatMap(({ id }) => SCHEMES[id.scheme] ?? []),
    ...trueKeys({
      ACL: hasRestrictedAcl(operation),
      'several-ACL-entries': acl.length > 1,
      nested: 'flags' in operation && operation.path.lastIndexOf('/') > ROOT.length,
      'empty-data': 'data' in operation && operation.data?.length === 0,
      version: 'version' in operation && operation.version !== -1,
      watch: 'watch' in operation && operation.watch,
      recursive: 'mode' in operation && operation.mode === addWatchMode.recursive,
      'persistent-watcher-type': 'watcherType' in operation && operation.watcherType > 3,
    }),
  ]
}

/** The feature that an entry of an ACL needs. */
const SCHEMES: Readonly<Record<string, Trait>> = { digest: 'auth', auth: 'auth', ip: LOOPBACK_ACLS }

const trueKeys = (conditions: Readonly<Record<Trait, boolean>>): readonly Trait[] =>
  Object.keys(conditions).filter((trait) => conditions[trait])
