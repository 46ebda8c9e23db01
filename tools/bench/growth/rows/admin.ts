/** The rows for the admin commands, as JSON and as four-letter words. They measure the server's process. */
import assert from 'node:assert/strict'
import { ALL_COMMANDS } from '../../../../src/admin/commands.js'
import { fourLetter } from '../../../../src/client/shell/four-letter.js'
import { plaintext } from '../../../../src/transport/node/network.js'
import type { Fixture } from '../fixture.js'
import { SUPERUSER } from '../fixture.js'
import { pipelined, siblingsIn } from '../inputs.js'
import type { Row, Suite } from '../row.js'

const WORD_LIMIT_MS = 60_000
const WATCHERS = 10

const download = async (url: string): Promise<string> => {
  const response = await fetch(`http://${url}`, { headers: { authorization: `digest ${SUPERUSER}` } })
  assert.equal(response.status, 200, url)
  return response.text()
}

/** Returns the responses to a command in each of its forms. */
const ask = async (fixture: Fixture, name: string): Promise<readonly string[]> => {
  const { admin, process } = await fixture.server()
  const body = await download(`${admin}/commands/${name}`)
  const word = ALL_COMMANDS.find(({ names }) => names.includes(name))?.word?.[0]
  if (word === undefined) return [body]
  const response = await fourLetter(process.location.client, word, WORD_LIMIT_MS, plaintext.dial)
  assert(response._tag === 'Right', `no response to ${word}`)
  return [body, response.right]
}

/** Sets watches on missing nodes, spread over several sessions. */
const setWatches = async (size: number, fixture: Fixture): Promise<void> => {
  const clients = await fixture.connectMany(WATCHERS)
  await pipelined([...siblingsIn('/item', size).entries()], async ([index, { path }]) =>
    clients[index % WATCHERS]?.exists(path, { watch: () => undefined }),
  )
}

const createEphemerals = async (size: number, fixture: Fixture): Promise<void> => {
  await (await fixture.connect()).mkdirp('/item')
  await fixture.create(siblingsIn('/item', size), true)
}

interface Listing extends Pick<Row, 'covers' | 'unit' | 'usual'> {
  readonly prepare: (size: number, fixture: Fixture) => Promise<unknown>
  /** Each listed item contains this text. */
  readonly mark: string
  readonly repeats: number
}

const LISTINGS: readonly Listing[] = [
  {
    covers: ['cons', 'stat'],
    unit: 'sessions',
    usual: 100,
    prepare: (size, fixture) => fixture.connectMany(size),
    mark: '127.0.0.1',
    repeats: 10,
  },
  { covers: ['dump'], unit: 'ephemerals', usual: 2500, prepare: createEphemerals, mark: '/item/', repeats: 10 },
  { covers: ['wchc'], unit: 'watches', usual: 5000, prepare: setWatches, mark: '/item/', repeats: 5 },
  { covers: ['wchp'], unit: 'watches', usual: 5000, prepare: setWatches, mark: '/item/', repeats: 3 },
  {
    covers: ['snapshot'],
    unit: 'nodes',
    usual: 5000,
    prepare: (size, fixture) => fixture.growTree(size),
    mark: '/tree/',
    repeats: 3,
  },
]

const listingRow = ({ mark, prepare, repeats, ...row }: Listing): Row => ({
  ...row,
  feature: row.covers.join(', '),
  run: async (size, fixture) => {
    await prepare(size, fixture)
    return fixture.serverCost(async () => {
      for (let round = 0; round < repeats; round += 1)
        for (const name of row.covers)
          for (const response of await ask(fixture, name))
            assert(response.split(mark).length > size, `${name} is incomplete`)
    })
  },
})

const withoutRow = { 'It only stores a number.': ['stmk'] }

const NAMED = [...LISTINGS.flatMap(({ covers }) => covers), ...Object.values(withoutRow).flat()]
const SUMMARIES = ALL_COMMANDS.map(({ names, word }) => word?.[0] ?? names[0]).filter((name) => !NAMED.includes(name))

/** These responses have a fixed size, so their cost should not grow at all. */
const summaries: Row = {
  feature: 'all others, metrics',
  unit: 'watched nodes',
  usual: 2500,
  covers: SUMMARIES,
  run: async (size, fixture) => {
    const { metrics } = await fixture.server()
    await createEphemerals(size, fixture)
    await setWatches(size, fixture)
    return fixture.serverCost(async () => {
      for (const name of SUMMARIES) assert.match((await ask(fixture, name)).join(), /"error" ?: ?null/, name)
      assert((await download(`${metrics}/metrics`)).includes(`\nwatch_count ${size}`))
    })
  },
}

export const suite: Suite = { process: 'Warm', rows: [...LISTINGS.map(listingRow), summaries], withoutRow }
