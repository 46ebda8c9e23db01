// Runs each program of the table on plain Node and in each kind of simulated time. The results must agree.
import { expect, it, onTestFinished, vi } from 'vitest'
import { createEnsemble } from '../../../../simulation/testing/index.js'
import { launch, start } from '../../../oracle/runners/library/programs.js'
import { PROGRAMS } from './programs.js'

/** A program that waits for a real timer reaches this limit. */
const LIMIT_MS = 4000

type Place = (program: () => Promise<unknown>) => Promise<unknown>

const inRun: Place = (program) => createEnsemble({ servers: 1 }).run(program, LIMIT_MS)

const inProcess: Place = (program) => {
  const ensemble = createEnsemble({ servers: 1 })
  return ensemble.run(() => ensemble.process(program), LIMIT_MS)
}

/** Fires the library's timers punctually, until the program has its result. */
const inLibrary: Place = async (program) => {
  const results: unknown[] = []
  const send = launch(() =>
    program().then(
      (result) => results.push(result),
      (error: unknown) => results.push(error),
    ),
  )
  const timers: { readonly now: number; readonly timer: unknown }[] = []
  for (let event = start(); results.length === 0;) {
    for (const action of await send(event))
      if (action.type === 'timer') timers.push({ now: event.now + action.after, timer: action.timer })
      else return action
    const next = timers.sort((one, other) => one.now - other.now).shift()
    if (next === undefined) break
    event = { type: 'timer', ...next }
  }
  return results[0]
}

it.each(Object.entries(PROGRAMS))('%s', async (_title, program) => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  const observe = async (place: Place) => {
    warn.mockClear()
    const result = await place(async () => program())
    // Node gives its other warnings only once per process.
    return {
      result,
      overflows: warn.mock.calls.filter((args) => args.flat().includes('TimeoutOverflowWarning')).length,
    }
  }
  const expected = await observe((plain) => plain())
  for (const [name, place] of Object.entries({ inRun, inProcess, inLibrary }))
    expect(await observe(place), name).toEqual(expected)
})
