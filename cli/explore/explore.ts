/** What `zab explore` does. It is loaded when it is asked for. */
import type { Bounds } from '../../proofs/exploration/system/bounds.js'
import { boundsOf, fastBoundsOf } from '../../proofs/exploration/system/bounds.js'
import { MAXIMAL_SERVERS } from '../../proofs/exploration/system/configurations.js'
import type { Exploration, Progress } from '../../proofs/exploration/explore.js'
import { confirmed, explore, fewerAndFewer } from '../../proofs/exploration/explore.js'
import type { Reductions } from '../../proofs/exploration/reductions.js'
import { allReductions, noReductions } from '../../proofs/exploration/reductions.js'
import type { Rules } from '../../src/core/rules.js'
import { EXIT } from '../exit-code.js'
import type { Flags } from './flags.js'
import type { ParallelOptions } from './parallel/explore.js'
import { exploreInParallel } from './parallel/explore.js'
import type { Finished } from './render.js'
import { renderJson, renderText } from './render.js'
import { rulesNamed, variations } from './variations.js'
import type { BudgetWatch } from './watch.js'
import { watchFor } from './watch.js'

const exitCodes: Readonly<Record<Exploration['verdict'], number>> = {
  Held: EXIT.held,
  Violated: EXIT.violated,
  Ended: EXIT.budget,
}

export const exploreCommand = async (flags: Flags): Promise<number> => {
  const plan = planOf(flags)
  if (typeof plan === 'string') {
    process.stderr.write(`error: ${plan}\n`)
    return EXIT.usage
  }
  const finished = await carryOut(plan, flags)
  process.stdout.write(`${flags.json === true ? renderJson(finished) : renderText(finished)}\n`)
  return exitCodes[finished.exploration.verdict]
}

// --- plans

/** What is to be explored, and from where. */
interface Plan {
  readonly bounds: Bounds
  readonly rulesName: string | undefined
  readonly reductions: Reductions
  readonly workers: number
}

/** Or what is wrong with the flags. */
const planOf = (flags: Flags): Plan | string => {
  const bounds = boundsOfFlags(flags)
  if (typeof bounds === 'string') return bounds
  if (rulesNamed(flags.rules) === undefined)
    return `no rules '${flags.rules ?? ''}'. There are: ${variations().join(', ')}`
  return {
    bounds,
    rulesName: flags.rules,
    reductions: flags.reductions ? allReductions : noReductions,
    workers: flags.workers,
  }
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

// --- carrying out

const carryOut = async (plan: Plan, flags: Flags): Promise<Finished> => {
  const begunMs = performance.now()
  const watch = watchFor(flags, !isAlone(plan))
  try {
    const exploration = await exploreAll(plan, flags, watch)
    const seconds = (performance.now() - begunMs) / 1000
    return {
      exploration,
      bounds: plan.bounds,
      reductions: plan.reductions !== noReductions,
      rules: plan.rulesName ?? 'zab',
      seconds,
    }
  } finally {
    watch.end()
  }
}

const isAlone = ({ workers }: Plan): boolean => workers === 1

/** In this thread if that is enough. What is found is walked again without reductions. */
const exploreAll = async (plan: Plan, flags: Flags, watch: BudgetWatch): Promise<Exploration> => {
  const rules = rulesNamed(plan.rulesName)
  if (rules === undefined) throw new RangeError(`no rules ${plan.rulesName ?? ''}`)
  const options = { bounds: plan.bounds, rules, reductions: plan.reductions, maxStates: flags.maxStates }
  if (isAlone(plan)) return explore({ ...options, mayGoOn: (progress: Progress) => watch.wish(progress) === 'go on' })
  for (const reductions of fewerAndFewer(plan.reductions)) {
    const exploration = confirmed(
      options,
      await exploreInParallel(parallelOptions({ ...plan, reductions }, rules, flags, watch)),
    )
    if (exploration !== undefined) return exploration
  }
  throw new Error('a path without reductions cannot be walked again')
}

const parallelOptions = (plan: Plan, rules: Rules, flags: Flags, watch: BudgetWatch): ParallelOptions => ({
  bounds: plan.bounds,
  rules,
  rulesName: plan.rulesName,
  reductions: plan.reductions,
  maxStates: flags.maxStates,
  maxBytes: flags.maxMegabytes * 1e6,
  partitions: plan.workers,
  mayGoOn: watch.wish,
})
