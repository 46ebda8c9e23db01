/** What `zab explore` does. It is loaded when it is asked for. */
import type { Bounds } from '../../proofs/exploration/system/bounds.js'
import { boundsOf, fastBoundsOf } from '../../proofs/exploration/system/bounds.js'
import { MAXIMAL_SERVERS } from '../../proofs/exploration/system/configurations.js'
import type { Exploration } from '../../proofs/exploration/explore.js'
import { explore } from '../../proofs/exploration/explore.js'
import { allReductions, noReductions } from '../../proofs/exploration/reductions.js'
import { EXIT } from '../exit-code.js'
import { misused } from '../fuzz/output.js'
import type { Flags } from './flags.js'
import type { Finished } from './render.js'
import { renderJson, renderText } from './render.js'
import { rulesNamed, variations } from './variations.js'
import { watchFor } from './watch.js'

const exitCodes: Readonly<Record<Exploration['verdict'], number>> = {
  Held: EXIT.held,
  Violated: EXIT.violated,
  Ended: EXIT.budget,
}

/** Returns the exit code. The search is synchronous, so SIGINT and SIGTERM must keep their default action. */
export const exploreCommand = (flags: Flags): number => {
  const bounds = boundsOfFlags(flags)
  if (typeof bounds === 'string') return misused(bounds)
  const rules = rulesNamed(flags.rules)
  if (rules === undefined) return misused(`no rules '${flags.rules ?? ''}'. There are: ${variations().join(', ')}`)
  const reductions = flags.reductions ? allReductions : noReductions
  const watch = watchFor(flags)
  const exploration = explore({ bounds, rules, reductions, maxStates: flags.maxStates, mayGoOn: watch.mayGoOn })
  watch.end()
  const finished: Finished = {
    exploration,
    bounds,
    reductions: flags.reductions,
    rules: flags.rules ?? 'zab',
    seconds: watch.seconds(),
  }
  process.stdout.write(`${flags.json === true ? renderJson(finished) : renderText(finished)}\n`)
  return exitCodes[exploration.verdict]
}

const boundsOfFlags = (flags: Flags): Bounds | string => {
  const { election, elections, leaderships, servers, observers, reconfigureTo, window } = flags
  const wrong = whyNotReconfigured(flags)
  if (wrong !== undefined) return wrong
  const more = {
    ...(observers === 0 ? {} : { observers }),
    ...(reconfigureTo === undefined ? {} : { reconfigureTo }),
    ...(window === undefined ? {} : { window }),
  }
  switch (election) {
    case 'oracle':
      if (elections !== undefined) return '--elections goes with --election fast'
      return { ...boundsOf(flags), ...more, ...(leaderships === undefined ? {} : { leaderships }) }
    case 'fast':
      if (leaderships !== undefined) return '--leaderships goes with --election oracle'
      if (elections !== undefined && elections < servers + observers)
        return 'each server begins to look once: --elections is too small'
      return { ...fastBoundsOf(flags, elections), ...more }
  }
}

/** What is wrong with the flags of reconfigurations. */
const whyNotReconfigured = (flags: Flags): string | undefined => {
  const { election, servers, observers, joiners, reconfigurations, reconfigureTo = [] } = flags
  const all = servers + observers + joiners
  if (reconfigurations === 0) {
    if (joiners > 0) return '--joiners goes with --reconfigurations: without them they would never get a vote'
    return reconfigureTo.length > 0 ? '--reconfigure-to goes with --reconfigurations' : undefined
  }
  if (election === 'fast') return '--reconfigurations goes with --election oracle'
  if (observers > 0) return '--reconfigurations goes without --observers: use --joiners'
  if (all > MAXIMAL_SERVERS) return `with --reconfigurations there may be ${MAXIMAL_SERVERS} servers and joiners in all`
  const stranger = reconfigureTo.flat().find((server) => server > all)
  return stranger === undefined
    ? undefined
    : `--reconfigure-to names server ${stranger}; there are ${all} with the joiners`
}
