/** Runs an ensemble on this machine: locks its directory, chooses ports, writes the files and supervises the servers. */
import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { fromNullable, isLeft, isRight, left, right } from 'fp-ts/lib/Either.js'
import { readTextSync } from '../../../src/host/node/small-file.js'
import { orThrow } from '../../../src/host/small-file.js'
import { DIRECTORY_MODE } from '../../../src/storage/node/file-system.js'
import { showStorageError, toStorageError } from '../../../src/storage/error.js'
import { acquireLock } from '../../../src/storage/node/lock.js'
import { openSuperblock } from '../../../src/storage/recovery/recovery.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { diskOf } from '../../../src/storage/inspection/disk.js'
import { readOnlyFiles } from '../../../src/storage/inspection/read-only.js'
import { makeDirectorySync } from '../../../src/host/node/make-directory.js'
import type { Settings } from '../../../src/configuration/settings.js'
import { parse } from '../../../src/configuration/zoo-cfg.js'
import { prepareDirectory, replaceFile } from '../../../src/launcher/node/directory.js'
import type { ServerSpec } from '../../../src/operator/folders/server-specs.js'
import { connectString, loopbackSpecs, PORTS_PER_SERVER } from '../../../src/launcher/plan.js'
import type { PortRange } from '../../../src/launcher/node/ports.js'
import { choosePorts, isPortFree, reserveRange } from '../../../src/launcher/node/ports.js'
import { DEFAULT_CLIENT_PORT, planEnsemble } from '../../local/layout.js'
import { makeEnsembleId, makeSessionSecret, makeSuperuser } from '../../../src/operator/folders/secrets.js'
import type { SuperviseOptions } from './supervise.js'
import { Supervisor } from './supervise.js'
import { pluralize } from '../../../src/text/quantities.js'
import { EXIT } from '../exit-code.js'

interface EnsembleOptions extends SuperviseOptions {
  /** The number of voters. The default matches the existing data, or is 3 for a new ensemble. */
  readonly voters: number | undefined
  readonly observers: number
  /** The first client port. The default is ZooKeeper's usual port, or a higher one if that is in use. */
  readonly firstPort: number | undefined
  readonly dataDir: string
}

/** Runs a local ensemble. Resolves to the exit code after all servers have stopped. */
export const runEnsemble = async (options: EnsembleOptions): Promise<number> => {
  const result = await runLocked(options)
  if (isRight(result)) return result.right
  options.screen.report('refused', `error: ${result.left}`)
  return EXIT.usage
}

/** Holds the lock on the directory while the servers run. Returns Left if no server was started. */
const runLocked = async (options: EnsembleOptions): Promise<Either<string, number>> => {
  const lock = await lockDirectory(options.dataDir)
  if (isLeft(lock)) return lock
  const unlock = lock.right
  try {
    const refusal = await findUnknownData(options.dataDir)
    if (refusal !== undefined) return left(refusal)
    const onDisk = settingsOnDisk(options.dataDir)?.ensemble.members.filter(({ role }) => role === 'participant').length
    const voters = options.voters ?? onDisk ?? 3
    // Additional voters would start without data. They could form a quorum without the existing servers and lose
    // committed writes.
    if (onDisk !== undefined && onDisk !== voters)
      return left(
        `${options.dataDir} contains data for ${pluralize(onDisk, 'voter')}, not ${voters}. ` +
          `Pass --servers ${onDisk}, or choose another directory with --data`,
      )
    return await runOnFreePorts(options, voters, onDisk !== undefined)
  } finally {
    await unlock()
  }
}

/** Returns the names of the server folders that contain data. */
const foldersWithData = (dataDir: string): readonly string[] =>
  (existsSync(dataDir) ? readdirSync(dataDir) : []).filter(
    (name) => /^server\.\d+$/.test(name) && existsSync(path.join(dataDir, name, 'version-2')),
  )

/**
 * Returns the refusal of a newer release's data, if there is any. Its servers would refuse it too, but only after this
 * command has replaced their zoo.cfg, whose ensemble id and secrets it may be unable to read.
 */
const findUnknownData = async (dataDir: string): Promise<string | undefined> => {
  for (const name of foldersWithData(dataDir)) {
    const directory = {
      fileSystem: readOnlyFiles(diskOf(nodeHost)),
      dataDirectory: path.join(dataDir, name, 'version-2'),
    }
    const error = await openSuperblock(directory, { listed: undefined }).then(() => undefined, toStorageError)
    // Any other error concerns only one server, which reports it.
    if (error?.kind === 'Refused') return showStorageError(error)
  }
  return undefined
}

/** Returns the settings of the first server in `dataDir` that has data and a valid zoo.cfg, if there is one. */
const settingsOnDisk = (dataDir: string): Settings | undefined =>
  foldersWithData(dataDir)
    .map((name) => path.join(dataDir, name, 'zoo.cfg'))
    .filter((file) => existsSync(file))
    .map((file) => parse(orThrow(readTextSync(file)), file))
    .find(isRight)?.right.settings

/** Reserves ports, writes the servers' files and supervises the servers. Returns Left if too few ports are free. */
const runOnFreePorts = async (
  options: EnsembleOptions,
  voters: number,
  hasData: boolean,
): Promise<Either<string, number>> => {
  const { dataDir, firstPort, observers } = options
  const count = voters + observers
  const range = await claimClientPorts(firstPort, count)
  if (isLeft(range)) return range
  try {
    const specs = await assignPorts(range.right.ports, voters)
    if (specs === undefined) return left(TOO_FEW_PORTS)
    const files = writeFiles(dataDir, specs)
    showStart(options, specs, files, hasData)
    return right(await new Supervisor(files.plans, voters, options).run())
  } finally {
    range.right.release()
  }
}

const TOO_FEW_PORTS = 'not enough free ports. Choose a lower port with --port'

/** Returns consecutive client ports. Only the default range moves if one of its ports is in use. */
const claimClientPorts = async (first: number | undefined, count: number): Promise<Either<string, PortRange>> => {
  // Each server also has an admin port.
  const width = (PORTS_PER_SERVER + 1) * count
  if (first === undefined) return fromNullable(TOO_FEW_PORTS)(await reserveRange(DEFAULT_CLIENT_PORT, count, width))
  const ports = await choosePorts(first, count, new Set(), isPortFree)
  if (ports === undefined) return left(TOO_FEW_PORTS)
  const skipped = ports.findIndex((port, index) => port !== first + index)
  return skipped === -1
    ? right({ ports, release: () => undefined })
    : left(`port ${first + skipped} is in use or not permitted. Choose another port with --port`)
}

/** Writes each server's files and the superuser's password. The password is new, in case the old one leaked. */
const writeFiles = (dataDir: string, specs: readonly ServerSpec[]) => {
  const { password, superDigest } = makeSuperuser(randomBytes)
  const onDisk = settingsOnDisk(dataDir)
  const plans = planEnsemble(specs, dataDir, {
    // The servers refuse data with another id.
    ensembleId: foldersWithData(dataDir).length === 0 ? makeEnsembleId(randomBytes) : onDisk?.ensembleId,
    'DigestAuthenticationProvider.superDigest': superDigest.reveal(),
    // Sessions survive a restart, so their passwords must stay valid.
    sessionSecrets: (onDisk?.sessionSecrets ?? makeSessionSecret(randomBytes)).reveal(),
  })
  for (const plan of plans) prepareDirectory(plan)
  const passwordFile = path.join(dataDir, 'admin.password')
  replaceFile(passwordFile, `${password}\n`)
  return { plans, passwordFile }
}

/** Keeps two ensembles from sharing a directory. Returns a function that releases the lock. */
const lockDirectory = async (directory: string): Promise<Either<string, () => Promise<void>>> => {
  makeDirectorySync(directory, DIRECTORY_MODE)
  try {
    return right((await acquireLock(directory, 'start.lock')).release)
  } catch (thrown) {
    const error = toStorageError(thrown)
    return left(
      error.kind === 'Locked'
        ? `another zab start is using ${directory}. Stop it, or choose another directory with --data`
        : showStorageError(error),
    )
  }
}

/**
 * Chooses the quorum, election and admin ports. With the default client port, they start at ZooKeeper's usual numbers.
 * Otherwise they follow the client ports, so that concurrent ensembles do not collide.
 */
const assignPorts = async (client: readonly number[], voters: number): Promise<readonly ServerSpec[] | undefined> => {
  const taken = new Set(client)
  const first = client[0] ?? DEFAULT_CLIENT_PORT
  /** Takes one free port per server. Returns undefined if too few are free. */
  const choose = async (defaultPort: number): Promise<readonly number[] | undefined> => {
    const from = first === DEFAULT_CLIENT_PORT ? defaultPort : first
    const ports = await choosePorts(from, client.length, taken, isPortFree)
    for (const port of ports ?? []) taken.add(port)
    return ports
  }
  const quorum = await choose(2888)
  const election = await choose(3888)
  const admin = await choose(8080)
  if (quorum === undefined || election === undefined) return undefined
  const specs = loopbackSpecs(client.length, [...client, ...quorum, ...election], (id) => id <= voters)
  return specs.map((spec, index) => ({ ...spec, admin: admin?.[index] }))
}

/** Prints the data directory and how to connect. Also reports if the default ports were in use. */
const showStart = (
  { dataDir, firstPort = DEFAULT_CLIENT_PORT, screen }: EnsembleOptions,
  specs: readonly ServerSpec[],
  { passwordFile, plans }: ReturnType<typeof writeFiles>,
  hasData: boolean,
): void => {
  const statusPages = specs.flatMap(({ host, admin }) => (admin === undefined ? [] : [`http://${host}:${admin}/`]))
  // The first client port that was actually free.
  const given = plans[0]?.client.port
  if (given !== firstPort) {
    const text = `some ports starting at ${firstPort} are in use, so the servers use ports starting at ${given}`
    screen.report('ports', text, { wanted: firstPort, given })
  }
  const lines = [
    `${pluralize(plans.length, 'server')}; ${hasData ? 'recovering the data in' : 'data in'} ${dataDir}`,
    `connect string: ${connectString(plans)}`,
    ...(statusPages.length === 0 ? [] : [`status pages: ${statusPages.join(' ')}`]),
    `superuser: admin, password in ${passwordFile}`,
  ]
  screen.report('starting', lines.join('\n'), {
    dataDir,
    connectString: connectString(plans),
    statusPages,
    passwordFile,
  })
}
