/**
 * Runs Patroni with a PostgreSQL primary and a synchronous standby on three servers. While clients write rows, the test
 * kills the ensemble's leader and then the primary. It ends by injecting the faults that its checks must detect.
 *
 * @module-tag full
 */
import { expect, it } from 'vitest'
import type { Client } from '../support/client.js'
import { connect, nameOf } from '../support/client.js'
import { makeEnsemble } from '../support/ensemble.js'
import { WAIT_TIMEOUT_MS, untilTrue } from '../support/wait.js'
import type { Member, RowWriter } from './patroni.js'
import {
  CLUSTER_PATH,
  CLUSTER_SETTINGS,
  SESSION_TIMEOUT_MS,
  makeMember,
  query,
  startMember,
  startRowWriter,
} from './patroni.js'

const LEADER_KILLS = 3

/** Waits until one of Patroni's nodes exists and matches `pattern`. */
const waitForNode = (client: Client, node: string, pattern: string): Promise<void> =>
  untilTrue(
    `${node} matches ${pattern}`,
    () =>
      client.text(`${CLUSTER_PATH}/${node}`).then(
        (data) => new RegExp(pattern).test(data),
        (error: unknown) => {
          if (nameOf(error) !== 'NO_NODE') throw error
          return false
        },
      ),
    SESSION_TIMEOUT_MS + WAIT_TIMEOUT_MS,
  )

/**
 * Waits until a new primary has announced its first checkpoint, which the former primary needs for pg_rewind.
 * Patroni 3.0.2 can forget a watch event that arrives while it reads the cluster's nodes. If the former primary is
 * already running and forgets this announcement, it waits forever. That also happens with Apache ZooKeeper.
 */
const waitForCheckpoint = (client: Client, { name }: Member) =>
  waitForNode(client, `members/${name}`, '^(?!.*"checkpoint_after_promote").*"role":"master"')

const waitForStandby = (client: Client, { name }: Member) => waitForNode(client, 'sync', `"sync_standby":"${name}"`)

const statOf = async (client: Client, node: string) => (await client.get(`${CLUSTER_PATH}/${node}`)).stat

/** Returns the ids of the acknowledged rows that a member lacks. */
const lostRows = async (writer: RowWriter, member: Member): Promise<readonly string[]> => {
  const stored = new Set(await query(member, 'SELECT id FROM writes'))
  return writer
    .rows()
    .map(({ id }) => id)
    .filter((id) => !stored.has(id))
}

/** Returns the ports of the successive writable servers. Two servers that are writable at once alternate in the list. */
const primaries = (probe: RowWriter): readonly number[] =>
  probe
    .rows()
    .map(({ port }) => port)
    .filter((port, index, ports) => port !== ports[index - 1])

const expectLostRowDetected = async (writer: RowWriter, primary: Member): Promise<void> => {
  const id = writer.rows().at(-1)?.id ?? ''
  await query(primary, `DELETE FROM writes WHERE id = ${id}`)
  expect(await lostRows(writer, primary)).toEqual([id])
}

const expectSecondPrimaryDetected = async (client: Client, probe: RowWriter, primary: Member, standby: Member) => {
  const before = primaries(probe).length
  // Patroni would undo the promotion unless it is paused.
  await client.setData(`${CLUSTER_PATH}/config`, JSON.stringify({ ...CLUSTER_SETTINGS, pause: true }))
  await waitForNode(client, `members/${standby.name}`, '"pause":true')
  await query(standby, 'SELECT pg_promote()')
  await probe.waitForRows(standby)
  expect(primaries(probe).slice(before, before + 2)).toEqual([standby.port, primary.port])
}

const startCluster = async () => {
  const ensemble = await makeEnsemble({ settings: { maxSessionTimeout: SESSION_TIMEOUT_MS } })
  await ensemble.start()
  const first = await makeMember('db1', ensemble.connectString)
  const second = await makeMember('db2', ensemble.connectString)
  const client = await connect(ensemble.connectString)
  const firstProcess = startMember(first)
  await waitForNode(client, 'leader', first.name)
  startMember(second)
  await waitForStandby(client, second)
  await query(first, 'CREATE TABLE writes (id integer PRIMARY KEY); CREATE TABLE probes (id integer)')
  const lock = await statOf(client, 'leader')
  const standbySession = (await statOf(client, `members/${second.name}`)).ephemeralOwner
  await client.close()
  return { ensemble, first, second, firstProcess, lock, standbySession }
}

it('keeps every acknowledged row and a single primary when the leader and then the primary are killed', async () => {
  const { ensemble, first, second, firstProcess, lock, standbySession } = await startCluster()
  const writer = startRowWriter([first, second], 'writes', 'on')
  // A second primary has no standby and would never acknowledge a synchronous commit, so the probe does not wait for it.
  const probe = startRowWriter([first, second], 'probes', 'off')
  const waitForWrites = (member: Member) => Promise.all([writer, probe].map((each) => each.waitForRows(member)))
  await waitForWrites(first)

  for (let kills = 0; kills < LEADER_KILLS; kills++) {
    await (await ensemble.leader()).kill()
    await ensemble.leader()
    await waitForWrites(first)
    await ensemble.start()
  }
  const client = await connect(ensemble.connectString)
  expect(await statOf(client, 'leader')).toEqual(lock)
  expect(primaries(probe)).toEqual([first.port])

  // The ensemble must expire the primary's session and keep the standby's, which is older than all three elections.
  await firstProcess.kill()
  await waitForNode(client, 'leader', second.name)
  expect((await statOf(client, 'leader')).ephemeralOwner).toBe(standbySession)
  await waitForCheckpoint(client, second)
  startMember(first)
  await waitForStandby(client, first)
  await waitForWrites(second)
  await writer.stop()

  expect(await lostRows(writer, second)).toEqual([])
  // This commit returns once the standby has replayed all earlier commits.
  await query(second, 'SET synchronous_commit = remote_apply; INSERT INTO probes VALUES (NULL)')
  expect(await lostRows(writer, first)).toEqual([])
  expect(primaries(probe)).toEqual([first.port, second.port])

  await expectLostRowDetected(writer, second)
  await expectSecondPrimaryDetected(client, probe, second, first)
})
