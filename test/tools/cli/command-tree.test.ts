/** Checks that `zab` has few commands, and that each option has one spelling and one kind of value in all of them. */
import { Command, Option } from 'commander'
import { describe, expect, it } from 'vitest'
import { isCollecting, refuseRepeatedOptions } from '../../../tools/cli/command.js'
import { commandGroups } from '../../../tools/cli/command-groups.js'
import { durationOption, millisecondsOf } from '../../../tools/cli/duration.js'

const MAX_COMMANDS = 16

/** Matches a name or placeholder that implies a unit of time, such as `--max-seconds` or `<ms>`. */
const TIME_UNIT = /\b(?:ms|millis|milliseconds|seconds|minutes|hours)\b/

/** Matches the flags of an option that takes a time. */
const TIME = /\b(?:budget|timeout|time|duration|interval|delay|deadline)\b/

/** Kinds of value that belong to one option, so that a second name for the same idea is rejected. */
const OWNERS: ReadonlyMap<string, string> = new Map([
  ['<bug>', '--bug'],
  ['<schedule>', '--replay'],
])

const optionsOf = (command: Command): readonly Option[] => [...command.options, ...command.commands.flatMap(optionsOf)]

/** Returns the placeholder of an option, such as `<file>`, or an empty string for a flag. */
const kindOf = ({ flags }: Option): string => /[<[].*/.exec(flags)?.[0] ?? ''

const isSharedDuration = (option: Option): boolean =>
  kindOf(option) === '<duration>' && option.parseArg === millisecondsOf && !TIME_UNIT.test(option.flags)

/** Returns the flags of the options that break a rule. */
const violationsIn = (options: readonly Option[]): readonly string[] =>
  options
    .filter((option) => {
      const hasTwoKinds = options.some((other) => other.long === option.long && kindOf(other) !== kindOf(option))
      const isSynonym = (OWNERS.get(kindOf(option)) ?? option.long) !== option.long
      const takesTime = kindOf(option) !== '' && (TIME.test(option.flags) || TIME_UNIT.test(option.flags))
      return hasTwoKinds || isSynonym || (takesTime && !isSharedDuration(option))
    })
    .map(({ flags }) => flags)

const program = new Command('zab')
for (const load of Object.values(commandGroups).flatMap((group) => Object.values(group)))
  (await load())(program, () => undefined)

describe('the commands of zab', () => {
  it(`number at most ${MAX_COMMANDS}`, () => {
    expect(program.commands.length).toBeLessThanOrEqual(MAX_COMMANDS)
  })

  it('give each option one kind of value, and parse all durations in the same way', () => {
    expect(violationsIn(optionsOf(program))).toEqual([])
  })

  it.each([
    new Option('--servers <hosts>'),
    new Option('--json <file>'),
    new Option('--omit-acls <path>'),
    new Option('--fault <bug>'),
    new Option('--max-seconds <number>'),
    new Option('--connect-timeout <number>'),
    new Option('--budget <duration>').argParser(Number),
    durationOption('--seconds', ''),
  ])('would fail this test with $flags', (option) => {
    expect(violationsIn([...optionsOf(program), option])).toContain(option.flags)
  })
})

describe("the maintainers' options", () => {
  const hiddenIn = (command: Command): readonly string[] =>
    optionsOf(command).flatMap(({ hidden, long }) => (hidden && long !== undefined ? [long] : []))
  const commands = program.commands.filter((command) => hiddenIn(command).length > 0)

  it('are the only hidden options', () => {
    expect(Object.fromEntries(commands.map((command) => [command.name(), hiddenIn(command)]))).toEqual({
      museum: ['--record', '--seed', '--root'],
    })
  })

  it('appear nowhere in the help', () => {
    for (const command of commands) {
      let help = ''
      command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp()
      expect(help).toContain('--json')
      for (const option of hiddenIn(command)) expect(help).not.toContain(option)
    }
  })
})

describe('a repeated option', () => {
  const SAMPLES: Readonly<Record<string, readonly [string, string]>> = {
    '--auth': ['digest:a:1', 'digest:b:2'],
    '--committed': ['1:1', '1:2'],
    '--except': ['SYNC-2', 'SYNC-10'],
    '--without': ['cutClient', 'crashLeader'],
  }
  const options = optionsOf(program).filter(({ optional, required }) => optional || required)

  /** Parses two values for the option, in a subcommand. */
  const parse = (option: Option, values: readonly string[]): unknown => {
    const root = new Command().exitOverride().configureOutput({ writeErr: () => undefined })
    const inner = root.command('inner').addOption(option)
    const args = values.flatMap((value) => [option.long ?? '', value])
    refuseRepeatedOptions(root).parse(['inner', ...args], { from: 'user' })
    return inner.getOptionValue(option.attributeName())
  }

  it.each(options.filter(isCollecting))('$flags keeps both values', (option) => {
    const [first, second] = SAMPLES[option.long ?? ''] ?? ['a', 'b']
    const alone = [parse(option, [first]), parse(option, [second])].flat()
    expect([alone.length, parse(option, [first, second])]).toEqual([2, alone])
  })

  it('is otherwise refused, unless it has the same value', () => {
    const { flags } = new Option('--hosts <hosts>')
    expect(() => parse(new Option(flags), ['a', 'b'])).toThrow(flags)
    expect(() =>
      parse(
        new Option(flags).argParser((text) => text.length),
        ['a', 'b'],
      ),
    ).toThrow(flags)
    expect(() => parse(new Option(flags).choices(['a', 'b']), ['a', 'b'])).toThrow(flags)
    expect(parse(new Option(flags), ['a', 'a'])).toBe('a')
  })
})
