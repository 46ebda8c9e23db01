/** The command behind `npm run test:all`. */
import { execSync } from 'node:child_process'
import { Argument, Command } from 'commander'
import { EXIT } from '../../tools/cli/exit-code.js'
import { inColumns } from '../../simulation/reports/columns.js'
import { groups, withFullRun } from './groups.js'
import { installCommands } from './prerequisites.js'
import type { GroupOutcome } from './run-group.js'
import { exitCodeOf, missingFor, runGroup } from './run-group.js'

const EXIT_INTERRUPTED = 130

const HELP = `
Groups:
${inColumns(groups.map(({ name, summary }) => [name, summary])).join('\n')}

Exit codes: 0 all passed; 1 a group failed; 2 wrong usage; 4 a group could not run.`

const detailsOf = (outcome: GroupOutcome): readonly string[] => {
  switch (outcome.kind) {
    case 'passed':
      return []
    case 'failed':
      return outcome.commands.map((command) => `failed: ${command}`)
    case 'not run':
      return [
        ...outcome.missing.filter(({ kind }) => kind === 'capability').map(({ name }) => `needs: ${name}`),
        ...installCommands(outcome.missing).map((command) => `install: ${command}`),
      ]
  }
}

const program = new Command('npm run test:all --')
  .description('Run the tests that npm test leaves out.')
  .addArgument(new Argument('[groups...]', 'groups to run; all by default').choices(groups.map(({ name }) => name)))
  .option('--except', 'select all groups but the named ones')
  .option('--full', 'run the large sizes and the longer checks instead')
  .option('--install', 'install missing packages instead of running tests')
  .addHelpText('after', HELP)
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? EXIT.held : EXIT.usage))
  .parse()

const isExcept = program.opts()['except'] === true
const isFull = program.opts()['full'] === true
const selected = groups
  .filter(({ name }) => program.args.length === 0 || program.args.includes(name) !== isExcept)
  .map((group) => (isFull ? withFullRun(group) : group))
  .filter(({ commands }) => commands.length > 0)
const idle = isExcept ? undefined : program.args.find((given) => !selected.some(({ name }) => name === given))
if (idle !== undefined) program.error(`error: the full run adds nothing to ${idle}. Run: npm run test:all ${idle}`)
if (selected.length === 0) program.error('error: no group is left to run. Name fewer groups after --except.')
// The commands inherit this variable. Tests read it through test/support/campaign.ts.
process.env['ZAB_FULL'] = isFull ? 'only' : '0'

const install = (): number => {
  for (const command of installCommands(selected.flatMap(missingFor))) {
    console.log(`== ${command}`)
    try {
      execSync(command, { stdio: 'inherit' })
    } catch {
      console.error('error: the installation failed. It needs Debian and, for the lean and deploy groups, micromamba.')
      return EXIT.violated
    }
  }
  return EXIT.held
}

const run = async (): Promise<number> => {
  const interrupt = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => {
      interrupt.abort()
      process.exit(EXIT_INTERRUPTED)
    })
  const results: { readonly outcome: GroupOutcome; readonly report: string }[] = []
  for (const group of selected) {
    const startMs = performance.now()
    const elapsed = (): string => `${Math.round((performance.now() - startMs) / 1000)} s`
    const outcome = await runGroup(group, interrupt.signal, (command) =>
      console.log(`\n== ${group.name}, ${elapsed()}: ${command}`),
    )
    const report = [`${group.name}: ${outcome.kind} (${elapsed()})`, ...detailsOf(outcome)].join('\n  ')
    console.log(`\n${report}`)
    results.push({ outcome, report })
  }
  if (results.length > 1) console.log(['\n== Summary', ...results.map(({ report }) => report)].join('\n'))
  return exitCodeOf(results.map(({ outcome }) => outcome))
}

process.exitCode = program.opts()['install'] === true ? install() : await run()
