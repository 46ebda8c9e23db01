/** Simplifies a failing schedule: fewer settings, fewer commands, a smaller world, and then simpler commands. */
import type { Command } from '../world/command.js'
import type { WorldOptions } from '../world/options.js'
import { plainOptions, serversOf } from '../world/options.js'
import { command as commandCodec } from '../world/scenario/command-codec.js'
import type { CheckedSchedule, Schedule } from '../checks/schedule.js'
import { describeSeed, describeSettings, settingNames } from '../world/settings.js'
import type { Simplification } from './shrink.js'
import { shrink, withoutChunks } from './shrink.js'

/** Returns the simplification that keeps the `fixed` options. Every change is strictly simpler, so shrinking ends. */
export const simplerSchedules = (fixed: Partial<WorldOptions> = {}): Simplification<Schedule> => {
  const keepsFixed = ({ options }: Schedule): boolean =>
    Object.entries(fixed).every(([key, value]) => Reflect.get(options, key) === value)
  return {
    simpler: ({ options, commands }) => [
      // Most failures need no setting, and some settings make every run slower.
      ...[{ options: plainestOptions(options), commands }]
        .filter((plainest) => describeSettings(plainest.options).length < describeSettings(options).length)
        .filter(keepsFixed),
      ...withoutChunks(commands).map((fewer) => ({ options, commands: fewer })),
      ...smallerWorlds({ options, commands }).filter(keepsFixed),
      ...simplerCommands(commands).map((simpler) => ({ options, commands: simpler })),
    ],
    // A command may be necessary only under this seed's random delays, so try other seeds.
    lastResort: ({ options, commands }) =>
      [
        ...withoutChunks(commands, 1).map((fewer) => ({ options, commands: fewer })),
        ...smallerWorlds({ options, commands }),
      ]
        .flatMap((each) => [1, 2, 3].map((seed) => ({ ...each, options: { ...each.options, seed } })))
        .filter(keepsFixed),
    keyOf: ({ options, commands }) => JSON.stringify([plainOptions(options), commands]),
  }
}

type ScheduleResult = Pick<CheckedSchedule, 'violation'>

/**
 * Returns the simplest schedule found that violates the same clause as the run.
 *
 * @param execute runs a schedule with the program and checkers that found the violation
 */
export const shrinkRun = (
  { options, commands, violation }: CheckedSchedule,
  execute: (schedule: Schedule) => ScheduleResult | Promise<ScheduleResult>,
  { fixed, isOver }: { readonly fixed?: Partial<WorldOptions>; readonly isOver?: () => boolean } = {},
): Promise<Schedule> =>
  shrink(
    { options, commands: executedBy(commands, violation?.atMs ?? Infinity) },
    simplerSchedules(fixed),
    async (schedule) => ((await execute(schedule)).violation?.clause === violation?.clause ? schedule : undefined),
    isOver,
  )

// --- commands

/** Omits the commands that follow a wait which ends after `atMs`. A violation at that time prevents them. */
const executedBy = (commands: readonly Command[], atMs: number): readonly Command[] => {
  let waitedMs = 0
  for (const [index, command] of commands.entries()) {
    if (command.kind === 'advance') waitedMs += command.ms
    if (waitedMs > atMs) return commands.slice(0, index + 1)
  }
  return commands
}

/** Returns copies of the commands in which one command is simpler, or two consecutive waits are merged. */
export const simplerCommands = (commands: readonly Command[]): readonly (readonly Command[])[] =>
  commands.flatMap((command, index) => {
    const next = commands[index + 1]
    const changed = simplerThan(command).map((simpler) => commands.with(index, simpler))
    return command.kind === 'advance' && next?.kind === 'advance'
      ? [commands.toSpliced(index, 2, { kind: 'advance', ms: command.ms + next.ms }), ...changed]
      : changed
  })

/** Returns valid commands that are simpler than this one, such as a plain create in place of another request. */
const simplerThan = (command: Command): readonly Command[] => {
  const variants = variantsOf(command).filter(commandCodec.is)
  if (command.kind === 'request' && command.action.op !== 'create')
    return [...variants, { ...command, action: { op: 'create', path: '/a', value: 0 } }]
  // One operation of a multi may fail in the same way on its own.
  if (command.kind === 'rawSend' && command.request.op === 'multi') {
    const writes = command.request.operations.filter((operation) => operation.op !== 'check')
    return [...writes.map((request) => ({ ...command, request })), ...variants]
  }
  // Partitioning one server from the others is the same as isolating it.
  if (command.kind === 'partition' && command.group.length === 1)
    return command.group.map((server) => ({ kind: 'isolate', server }))
  return variants
}

const AMOUNTS = ['ms', 'ttlMs', 'factor', 'count', 'bytes', 'operations', 'effects', 'foreignEpoch']

/** Returns variants of a JSON value that each omit or simplify one part. They need not be valid commands. */
export const variantsOf = (value: unknown, name = ''): readonly unknown[] => {
  // `name` is the key of the value in its parent. `/a` is the simplest path. Only amounts shrink, not ids.
  if (name === 'path') return value === '/a' ? [] : ['/a']
  if (typeof value === 'number') return AMOUNTS.includes(name) ? rounderThan(value) : []
  if (name === 'data' && typeof value === 'string')
    return rounderThan(value.length).map((length) => value.slice(0, length))
  if (Array.isArray(value)) return variantsOfList(value)
  if (typeof value !== 'object' || value === null) return []
  const fields = Object.entries(value)
  return fields.flatMap(([key, field], index) => [
    Object.fromEntries(fields.toSpliced(index, 1)),
    ...variantsOf(field, key).map((variant) => ({ ...value, [key]: variant })),
  ])
}

const variantsOfList = (list: readonly unknown[]): readonly unknown[] => [
  ...withoutChunks(list, 1),
  ...list.flatMap((element, index) => variantsOf(element).map((variant) => list.with(index, variant))),
]

/** Returns smaller round numbers. For example, 3,217 becomes 1, 10, 100, 1,000 or 3,000. */
const rounderThan = (value: number): readonly number[] => {
  const unit = 10 ** (String(value).length - 1)
  return [1, 10, 100, 1000, value - (value % unit)].filter((rounder) => rounder > 0 && rounder < value)
}

// --- worlds

/** Returns schedules that each lack one server, client or option. High ids go first, which avoids renumbering. */
export const smallerWorlds = (schedule: Schedule): readonly Schedule[] => {
  const { options, commands } = schedule
  const { voters, clients, groups } = options
  // Removing a voter from a weighted group could make a quorum impossible.
  const removable = serversOf(options).filter((server) => server > voters || (voters > 1 && groups === undefined))
  return [
    ...removable.toReversed().map((server) => withoutServer(schedule, server)),
    ...Array.from({ length: clients > 1 ? clients : 0 }, (_, nth) => withoutClient(schedule, clients - 1 - nth)),
    ...simplerOptions(options).map((simpler) => ({ options: simpler, commands })),
  ]
}

/** Omits every setting, except that a service profile remains without its limits and features. */
const plainestOptions = (options: WorldOptions): WorldOptions => {
  const plainest = settingNames.reduce(withoutSetting, options)
  return options.profile === undefined ? plainest : { ...plainest, profile: { limits: [], features: [] } }
}

const withoutSetting = (options: WorldOptions, name: (typeof settingNames)[number]): WorldOptions => {
  const { [name]: _omitted, ...rest } = options
  return rest
}

/**
 * Returns copies of the options that each omit one setting, one limit or feature of the service profile, or the
 * settings that the seed selects.
 */
const simplerOptions = (options: WorldOptions): readonly WorldOptions[] => {
  const { profile } = options
  const profiles = profile && [
    ...withoutChunks(profile.limits, 1).map((limits) => ({ ...profile, limits })),
    ...withoutChunks(profile.features, 1).map((features) => ({ ...profile, features })),
  ]
  return [
    ...settingNames.filter((name) => name in options).map((name) => withoutSetting(options, name)),
    ...(profiles ?? []).map((smaller) => ({ ...options, profile: smaller })),
    ...(describeSeed(options).length === 0 ? [] : [1, 2]).map((seed) => ({ ...options, seed })),
  ]
}

/** Removes a server and the commands that target it, and decrements all higher server ids. */
const withoutServer = ({ options, commands }: Schedule, removed: number): Schedule => ({
  options: optionsWithout(options, removed),
  commands: commands.flatMap((command) => commandWithout(command, removed) ?? []),
})

/** Reduces the number of voters, observers or joining servers by one. Ids are assigned in that order. */
const optionsWithout = (options: Schedule['options'], removed: number): Schedule['options'] => {
  const { voters, observers, joiners = 0 } = options
  if (removed <= voters) return { ...options, voters: voters - 1 }
  if (removed <= voters + observers) return { ...options, observers: observers - 1 }
  return { ...options, joiners: joiners - 1 }
}

/** Returns the command with renumbered servers, or undefined if it targets the removed server. */
const commandWithout = (command: Command, removed: number): Command | undefined => {
  const renumber = (server: number): number => (server > removed ? server - 1 : server)
  const remaining = (servers: readonly number[]): readonly number[] =>
    servers.filter((server) => server !== removed).map(renumber)
  if ('group' in command) return { ...command, group: remaining(command.group) }
  if ('voters' in command) {
    const members = { voters: remaining(command.voters), observers: remaining(command.observers) }
    return { ...command, ...members, ...(command.leaving && { leaving: remaining(command.leaving) }) }
  }
  if ('server' in command)
    return command.server === removed ? undefined : { ...command, server: renumber(command.server) }
  if ('from' in command) {
    const { from, to } = command
    return from === removed || to === removed ? undefined : { ...command, from: renumber(from), to: renumber(to) }
  }
  if (!('first' in command)) return command
  const { first, second } = command
  if (first === removed || second === removed) return undefined
  return { ...command, first: renumber(first), second: renumber(second) }
}

/** Removes a client and its commands, and decrements all higher client indexes. */
const withoutClient = ({ options, commands }: Schedule, removed: number): Schedule => ({
  options: { ...options, clients: options.clients - 1 },
  commands: commands.flatMap((command): readonly Command[] => {
    if (!('client' in command)) return [command]
    // Client indexes wrap around.
    const client = command.client % options.clients
    return client === removed ? [] : [{ ...command, client: client > removed ? client - 1 : client }]
  }),
})
