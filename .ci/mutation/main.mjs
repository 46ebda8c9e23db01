/** `npm run mutation`: selects mutants, tests them with each folder's tests or with the fuzzer, and prints the survivors. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import path from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import { checkEquivalents, shorten } from './equivalents.mjs'
import { DIRECTORY, fuzzMutants } from './fuzzer.mjs'
import { keyOf, mutantsOfFile, rangeOf, readReport } from './mutants.mjs'

process.chdir(path.join(import.meta.dirname, '../..'))

const positive = (text) => {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('Expected a positive whole number.')
  return Number(text)
}

/** The folders that the fuzzer runs, apart from their `node` folders. */
const FUZZED = [
  'core',
  'text',
  'collections',
  'addresses',
  'membership',
  'server',
  'service',
  'client',
  'storage',
  'transport',
].map((folder) => `src/${folder}`)

/** About as many schedules as `zab fuzz` runs in its default minute on two cores. */
const CASES_PER_MINUTE = 177

const fuzzerOption = (flags, description) => new Option(flags, description).implies({ fuzzer: true })

const command = new Command('npm run mutation --')
  .description('Inject small mistakes into src/FOLDER, and run the tests of test/FOLDER on each.')
  .argument('[paths...]', 'files or folders under src (default: src/core, or all that the fuzzer runs)')
  .option('--sample <number>', 'Test only this number of random mutants.', positive)
  .option('--seed <number>', 'Draw the sample with this seed.', positive, 1)
  .option('--survivors', "Test only the survivors of each folder's last run.")
  .option('--list', 'Print the mutants as lines of JSON, and test none.')
  .option('--only <file>', 'Of these mutants, test only those that the file has, in the format of --list.')
  .option('--fuzzer', 'Run zab fuzz with the seed on each mutant, instead of the tests.')
  .addOption(
    fuzzerOption('--cases <number>', 'Fuzz this many schedules.').argParser(positive).default(CASES_PER_MINUTE),
  )
  .addOption(fuzzerOption('--level <level>', 'Fuzz only this level.').choices(['world', 'host']))
  .addOption(
    fuzzerOption('--jobs <number>', 'Fuzz this many mutants at once.')
      .argParser(positive)
      .default(availableParallelism(), 'one per core'),
  )
  .addHelpText(
    'after',
    '\nExit code 1 means that Stryker or the unchanged fuzzer failed, that the tests finished for no mutant, or that a survivor in src/core is not listed as equivalent.',
  )
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
const options = command.opts()

/** The folder of a source file is the one directly under src. */
const folderOf = (file) => file.split('/')[1]
const reportOf = (folder) => `dist/mutation/${folder}/report.json`

const SOURCES = readdirSync('src', { recursive: true })
  .filter((file) => file.endsWith('.ts') && !(options.fuzzer && file.includes('/node/')))
  .map((file) => `src/${file}`)
  .sort()

const sourcesUnder = (given) => {
  const prefix = `${path.relative('.', given)}/`
  const files = SOURCES.filter((file) => `${file}/`.startsWith(prefix))
  return files.length > 0 ? files : command.error(`error: no source under ${given}. Give a path such as src/storage.`)
}

const FUZZER_SURVIVORS = `${DIRECTORY}/survivors.ndjson`

const lineOf = ({ file, location, definition, code, becomes }) =>
  `${JSON.stringify({ file, line: location.start.line + 1, definition, code, becomes })}\n`

const readList = (file) => {
  if (!existsSync(file)) command.error(`error: ${file} does not exist.`)
  return readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => JSON.parse(line))
}

const among = (wanted, mutants) => {
  const identityOf = ({ file, definition, code, becomes }) => JSON.stringify([file, definition, code, becomes])
  const identities = new Set(wanted.map(identityOf))
  return mutants.filter((mutant) => identities.has(identityOf(mutant)))
}

const onlySurvivors = (mutants) => {
  const reports = options.fuzzer
    ? [FUZZER_SURVIVORS]
    : [...new Set(mutants.map(({ file }) => reportOf(folderOf(file))))]
  const missing = reports.find((report) => !existsSync(report))
  if (missing !== undefined) command.error(`error: ${missing} does not exist. Run without --survivors first.`)
  return among(
    reports.flatMap((report) => (options.fuzzer ? readList(report) : readReport(report).survivors)),
    mutants,
  )
}

const sample = (mutants, size, seed) => {
  const rankOf = (mutant) =>
    createHash('sha256')
      .update(`${seed} ${keyOf(mutant)}`)
      .digest()
      .readUInt32BE()
  return mutants
    .map((mutant) => ({ mutant, rank: rankOf(mutant) }))
    .sort((first, second) => first.rank - second.rank)
    .slice(0, size)
    .map(({ mutant }) => mutant)
}

const selectMutants = (all, paths) => {
  const candidates = options.survivors ? onlySurvivors(all) : all
  const drawn = options.sample === undefined ? candidates : sample(candidates, options.sample, options.seed)
  const selected = options.only === undefined ? drawn : among(readList(options.only), drawn)
  return selected.length > 0 ? selected : command.error(`error: no mutant to test in ${paths.join(', ')}.`)
}

/** Tests the mutants of one folder. Returns the report and its `untested` mutants, or exits if Stryker fails. */
const testMutants = async (folder, mutants) => {
  const directory = path.dirname(reportOf(folder))
  const keys = mutants.map(keyOf)
  console.log(`Testing src/${folder} with test/${folder}. Mutants: ${mutants.length}`)
  mkdirSync(directory, { recursive: true })
  writeFileSync(`${directory}/selection.json`, JSON.stringify({ ranges: [...new Set(mutants.map(rangeOf))], keys }))
  const stryker = spawn('node_modules/.bin/stryker', ['run', '.ci/mutation/stryker.config.mjs'], {
    env: { ...process.env, ZAB_MUTATED_FOLDER: folder },
    stdio: 'inherit',
  })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stryker.kill(signal))
  const [status] = await once(stryker, 'exit')
  if (status !== 0) process.exit(1)
  const report = readReport(reportOf(folder))
  const untested = report.ignored.filter((mutant) => keys.includes(keyOf(mutant)))
  const missing = mutants.length - report.killed.length - report.survivors.length - untested.length
  assert.equal(missing, 0, `${reportOf(folder)} must have a result for exactly the selected mutants`)
  return { ...report, untested }
}

const printMutant = ({ file, location, code, becomes }, fate) =>
  console.log(`${file}:${location.start.line + 1}: ${fate}: ${shorten(code)}  →  ${shorten(becomes)}`)

const printResult = (folder, { killed, doubtful, survivors, untested }) => {
  if (folder !== 'core') for (const mutant of survivors) printMutant(mutant, 'survived')
  console.log(`src/${folder}: the tests killed ${killed.length} of ${killed.length + survivors.length}`)
  if (doubtful.length > 0) console.log(`  by a timeout or a crash, which a busy machine can cause: ${doubtful.length}`)
  if (untested.length > 0) console.log(`  not tested, because they run only while a module loads: ${untested.length}`)
}

const testWithTests = async (mutants, skipped) => {
  let verdicts = 0
  for (const folder of new Set(mutants.map(({ file }) => folderOf(file)).sort())) {
    const result = await testMutants(
      folder,
      mutants.filter(({ file }) => folderOf(file) === folder),
    )
    printResult(folder, result)
    if (folder === 'core' && !checkEquivalents(result, skipped)) process.exitCode = 1
    verdicts += result.killed.length - result.doubtful.length + result.survivors.length
  }
  if (verdicts === 0) {
    console.error('error: the tests finished for no mutant. Test more mutants, on a quiet machine.')
    process.exitCode = 1
  }
}

const testWithFuzzer = async (mutants) => {
  console.log(`Fuzzing ${options.cases} schedules with seed ${options.seed}. Mutants: ${mutants.length}`)
  const survivors = []
  await fuzzMutants(mutants, options, (mutant, reaching, killer) => {
    if (killer !== undefined) return printMutant(mutant, `killed by ${killer.verdict} in case ${killer.index + 1}`)
    survivors.push(mutant)
    printMutant(mutant, `survived, and is reached in ${reaching} cases`)
  })
  writeFileSync(FUZZER_SURVIVORS, survivors.map(lineOf).join(''))
  console.log(`The fuzzer killed ${mutants.length - survivors.length} of ${mutants.length}`)
}

const [given] = command.processedArgs
const paths = given.length > 0 ? given : options.fuzzer ? FUZZED : ['src/core']
const all = (await Promise.all([...new Set(paths.flatMap(sourcesUnder))].map(mutantsOfFile))).flat()
const mutants = selectMutants(all, paths)
if (options.list) process.stdout.write(mutants.map(lineOf).join(''))
else if (options.fuzzer) await testWithFuzzer(mutants)
else await testWithTests(mutants, [...new Set(all).difference(new Set(mutants))])
