/** The stages of docs/build-your-own-zab.md. */

/** The names that `--stage` takes. They sort in the order of the course, and the last one is the whole test. */
export const STAGE = {
  oneServer: '1',
  broadcast: '2',
  catchUp: '3',
  election: '4a',
  newEpoch: '4b',
  longestHistory: '4c',
  latestHistory: '4d',
  isolatedLeader: '4e',
  everything: '5',
} as const

export type Stage = (typeof STAGE)[keyof typeof STAGE]

export const stageNames: readonly Stage[] = Object.values(STAGE)

/** The heading of each stage, and the number of schedules that a program must pass. */
export const STAGES: Readonly<Record<Stage, { readonly title: string; readonly schedules: number }>> = {
  '1': { title: 'One server that survives a crash', schedules: 100 },
  '2': { title: 'Broadcast with a fixed leader', schedules: 100 },
  '3': { title: 'Followers that restart and catch up', schedules: 100 },
  '4a': { title: 'An election', schedules: 30 },
  '4b': { title: 'A new epoch', schedules: 30 },
  '4c': { title: 'A leader that is behind', schedules: 30 },
  '4d': { title: 'Histories that conflict', schedules: 30 },
  '4e': { title: 'An isolated leader', schedules: 100 },
  '5': { title: 'Everything at once', schedules: 1500 },
}

/** Returns whether the stage is a part of stage 4. */
export const isCheckpoint = (stage: Stage): boolean => stage.startsWith('4')
