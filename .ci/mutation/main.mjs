/** `npm run mutation`: selects mutants, lets Stryker test them one folder at a time, and prints the survivors. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { Command, InvalidArgumentError } from 'commander'
import { checkEquivalents, shorten } from './equivalents.mjs'
import { keyOf, mutantsOfFile, rangeOf, readReport } from './mutants.mjs'

process.chdir(path.join(import.meta.dirname, '../..'))

const positive = (text) => {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('Expected a positive whole number.')
  return Number(text)
}

const command = new Command('npm run mutation --')
  .description('Inject small mistakes into src/FOLDER, and run the tests of test/FOLDER on each.')
  .argument('[paths...]', 'files or folders under src', ['src/core'])
  .option('--sample <number>', 'Test only this number of random mutants.', positive)
  .option('--seed <number>', 'Draw the sample with this seed.', positive, 1)
  .option('--survivors', "Test only the survivors of each folder's last run.")
  .addHelpText(
    'after',
    '\nExit code 1 means that Stryker failed, that the tests finished for no mutant, or that a survivor in src/core is not listed as equivalent.',
  )
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
const options = command.opts()

/** The folder of a source file is the one directly under src. */
const folderOf = (file) => file.split('/')[1]
const reportOf = (folder) => `dist/mutation/${folder}/report.json`

const SOURCES = readdirSync('src', { recursive: true })
  .filter((file) => file.endsWith('.ts'))
  .map((file) => `src/${file}`)
  .sort()

const sourcesUnder = (given) => {
  const prefix = `${path.relative('.', given)}/`
  const files = SOURCES.filter((file) => `${file}/`.startsWith(prefix))
  return files.length > 0 ? files : command.error(`error: no source under ${given}. Give a path such as src/storage.`)
}

const onlySurvivors = (mutants) => {
  const identityOf = ({ file, definition, code, becomes }) => JSON.stringify([file, definition, code, becomes])
  const reports = [...new Set(mutants.map(({ file }) => reportOf(folderOf(file))))]
  const missing = reports.find((report) => !existsSync(report))
  if (missing !== undefined) command.error(`error: ${missing} does not exist. Run without --survivors first.`)
  const survivors = new Set(reports.flatMap((report) => readReport(report).survivors).map(identityOf))
  return mutants.filter((mutant) => survivors.has(identityOf(mutant)))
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

const selectMutants = async (paths) => {
  const all = (await Promise.all([...new Set(paths.flatMap(sourcesUnder))].map(mutantsOfFile))).flat()
  const candidates = options.survivors ? onlySurvivors(all) : all
  if (candidates.length === 0) command.error(`error: no mutant to test in ${paths.join(', ')}.`)
  return options.sample === undefined ? candidates : sample(candidates, options.sample, options.seed)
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

const printResult = (folder, { killed, doubtful, survivors, untested }) => {
  if (folder !== 'core')
    for (const { file, location, code, becomes } of survivors)
      console.log(`${file}:${location.start.line + 1}: survived: ${shorten(code)}  →  ${shorten(becomes)}`)
  console.log(`src/${folder}: the tests killed ${killed.length} of ${killed.length + survivors.length}`)
  if (doubtful.length > 0) console.log(`  by a timeout or a crash, which a busy machine can cause: ${doubtful.length}`)
  if (untested.length > 0) console.log(`  not tested, because they run only while a module loads: ${untested.length}`)
}

const mutants = await selectMutants(command.processedArgs[0])
let verdicts = 0
for (const folder of new Set(mutants.map(({ file }) => folderOf(file)).sort())) {
  const result = await testMutants(
    folder,
    mutants.filter(({ file }) => folderOf(file) === folder),
  )
  printResult(folder, result)
  // A shortened row can match several mutants, so only a complete run shows that the row is stale.
  const killed = options.sample === undefined ? result.killed : []
  if (folder === 'core' && !checkEquivalents({ ...result, killed })) process.exitCode = 1
  verdicts += result.killed.length - result.doubtful.length + result.survivors.length
}
if (verdicts === 0) {
  console.error('error: the tests finished for no mutant. Test more mutants, on a quiet machine.')
  process.exitCode = 1
}
