/** Draws everything that stands still: servers, links, clients, quorums and logs. Styles are in page/stage.css. */
import type { ClientRead, ClientWrite } from '../run/frame.js'
import type { ServerView, View } from '../run/view.js'
import { PROGRESS, STATUS_LABELS } from '../run/vocabulary.js'
import * as Zxids from '../../../src/core/zxid.js'
import { entryOf, shownZxids, snapshotNoteOf } from './entries.js'
import type { Layout } from './layout.js'
import { LOG_ROW_HEIGHT, NETWORK_HEIGHT, layoutOf } from './layout.js'
import type { Moment } from './narration.js'
import type { Overlap } from './quorums.js'
import type { Point, Shape } from './shape.js'
import { between, box, circle, group, line, pill, text } from './shape.js'

/** Returns the shapes of a moment, from back to front. If `overlap` is given, both of its quorums light up. */
export const drawStage = (
  moment: Moment,
  overlap: Overlap | undefined,
  layout = layoutOf(moment.view),
): readonly Shape[] => {
  const { view } = moment
  return [
    ...(overlap === undefined ? [] : drawQuorums(layout, overlap)),
    ...drawLinks(layout, view),
    ...drawClients(layout, moment),
    ...view.servers.map((server) => drawServer(layout, server, overlap?.shared.includes(server.id) === true)),
    ...view.servers.flatMap((server, row) => drawLog(moment, server, row)),
    ...drawLegend(view.servers.length),
    ...(overlap === undefined ? drawSnapshotNote(moment) : drawQuorumLegend(view.servers.length, overlap)),
  ]
}

// --- servers and links

/** Returns the word that describes a server's role. */
export const showStatus = ({ status, isFrozen, vote }: ServerView): string => {
  if (isFrozen) return STATUS_LABELS.frozen
  // A vote starts with the id of its candidate.
  const candidate = Number.parseInt(vote ?? '')
  return status === 'looking' && !Number.isNaN(candidate) ? `vote: ${candidate}` : STATUS_LABELS[status]
}

/** Returns the epoch that a server has adopted, and its promise if that is newer. */
export const showEpochs = ({ adopted, promised }: ServerView): readonly string[] => [
  `epoch ${adopted}`,
  ...(promised > adopted ? [`promised epoch ${promised}`] : []),
]

const drawServer = ({ serverAt, serverRadius: r }: Layout, server: ServerView, isShared: boolean): Shape =>
  group(`server ${server.id}`, `node ${server.isFrozen ? 'frozen' : server.status}`, serverAt(server.id), [
    circle(isShared ? 'ring shared' : 'ring', r + 4),
    circle('body', r),
    text('name', 0, server.name),
    text('server-status', 14, showStatus(server)),
    ...showEpochs(server).map((label, row) =>
      pill(`epoch ${row}`, row === 0 ? 'adopted' : 'promise', { x: 0, y: r + 16 * row }, label),
    ),
  ])

/** Draws one line per pair of servers, and a cross on each direction that is blocked. */
const drawLinks = ({ serverAt, isCrowded }: Layout, { servers, cuts }: View): readonly Shape[] => {
  const isCut = (from: number, to: number): boolean => cuts.some((cut) => cut.from === from && cut.to === to)
  const pairs = servers.flatMap(({ id }) =>
    servers.filter((other) => other.id > id).map((other) => [id, other.id] as const),
  )
  return pairs.flatMap(([one, other]) => {
    const key = `link ${one} ${other}`
    const [from, to] = [serverAt(one), serverAt(other)]
    if (!isCut(one, other) && !isCut(other, one)) return [line(key, 'link', [from, to])]
    const [sender, receiver] = isCut(one, other) ? [one, other] : [other, one]
    const oneWay = isCrowded ? `${sender}→${receiver} ✕` : `${sender} → ${receiver} blocked`
    const label = isCut(one, other) && isCut(other, one) ? '✕' : oneWay
    return [line(key, 'link cut', [from, to]), pill(`${key} cut`, 'blocked', between(from, to, 0.5), label)]
  })
}

// --- clients

/** The number of clients that fit on the stage. */
const MAX_CLIENTS = 3

/** Returns the ids of the clients to draw: the first that have written or read, or else the first client. */
export const shownClients = ({ clients, writes, lastReads }: View): readonly number[] => {
  const active = [...new Set([...writes.map(({ client }) => client), ...lastReads.keys()])]
  return (active.length === 0 ? clients.slice(0, 1).map(({ id }) => id) : active).slice(0, MAX_CLIENTS)
}

const MARKS: Readonly<Record<ClientWrite['outcome'], string>> = {
  pending: 'sent',
  acknowledged: '✓',
  failed: 'failed',
  unknown: 'unknown',
  lost: 'lost',
}

/** Describes a write by its zxid and its outcome, such as "1:2 ✓". */
const showWrite = ({ outcome, proposal }: ClientWrite, isDropped: boolean): string =>
  `${proposal === undefined ? 'write' : Zxids.show(proposal.zxid)} ${isDropped ? 'dropped' : MARKS[outcome]}`

const drawRead = ({ x, y }: Point, { client, isFound, missed }: ClientRead): Shape =>
  missed === undefined
    ? pill(`read ${client}`, 'write read', { x, y: y + 28 }, isFound ? 'found' : 'not found')
    : pill(`read ${client}`, 'write read stale', { x, y: y + 28 }, 'stale read')

/** Draws each client, its connection, and the outcomes of its newest writes, or else of its last read. */
const drawClients = ({ clientAt, serverAt }: Layout, { view, fates }: Moment): readonly Shape[] => {
  const shown = shownClients(view)
  return shown.flatMap((id, index) => {
    const at = clientAt(index)
    const server = view.clients.find((client) => client.id === id)?.server
    const writes = view.writes.filter(({ client }) => client === id)
    const read = writes.length === 0 ? view.lastReads.get(id) : undefined
    return [
      ...(server === undefined ? [] : [line(`connection ${id}`, 'link connection', [at, serverAt(server)])]),
      group(`client ${id}`, 'client', at, [
        box(60, 30, 7),
        text('label', 4, view.clients.length > 1 ? `client ${id}` : 'client'),
      ]),
      ...drawOutcomes(at, writes, fates, shown.length > 1 ? 2 : 4),
      ...(read === undefined ? [] : [drawRead(at, read)]),
    ]
  })
}

/** Lists a client's newest writes below it. Lost writes come first, and several of them share one row. */
const drawOutcomes = (
  { x, y }: Point,
  writes: readonly ClientWrite[],
  fates: Moment['fates'],
  rows: number,
): readonly Shape[] => {
  const lost = writes.filter(({ outcome }) => outcome === 'lost')
  const others = writes.filter(({ outcome }) => outcome !== 'lost').toReversed()
  return [...lost.slice(0, 1), ...others].slice(0, rows).map((write, row) => {
    const isDropped = fates[write.id]?.kind === 'dropped'
    const label = row === 0 && lost.length > 1 ? `${lost.length} lost` : showWrite(write, isDropped)
    return pill(
      `write ${write.id}`,
      `write ${isDropped ? 'dropped' : write.outcome}`,
      { x, y: y + 28 + 19 * row },
      label,
    )
  })
}

// --- quorums

/** Describes both quorums. Their margins differ, so that one never hides the other. */
const quorumsOf = ({ commit, promisers, epoch }: Overlap) => [
  { name: 'stored', members: commit.storedBy, label: `stored ${commit.zxid}`, margin: 13 },
  { name: 'promised', members: promisers.map(({ id }) => id), label: `promised epoch ${epoch}`, margin: 7 },
]

/** Draws each quorum as a thick closed line through its members. */
const drawQuorums = ({ serverAt, serverRadius }: Layout, overlap: Overlap): readonly Shape[] =>
  quorumsOf(overlap).map(({ name, members, margin }) => {
    const points = members.toSorted((one, other) => one - other).map(serverAt)
    const outline = line(`quorum ${name}`, `quorum ${name}`, [...points, ...points.slice(0, 1)])
    return { ...outline, attributes: { ...outline.attributes, 'stroke-width': 2 * (serverRadius + margin) } }
  })

/** Explains both quorums in the last row of the legend. Each has a short piece of its line. */
const drawQuorumLegend = (rows: number, overlap: Overlap): readonly Shape[] =>
  quorumsOf(overlap).map(({ name, label }, column) =>
    group(`legend quorum ${name}`, 'key quorum-key', { x: 12 + 148 * column, y: rowY(rows) + 19 }, [
      line('sample', `quorum ${name}`, [
        { x: 0, y: 0 },
        { x: 14, y: 0 },
      ]),
      text('note', 3.3, `servers that ${label}`, 24),
    ]),
  )

// --- logs

const LOG_X = 74
const CELL_WIDTH = 43

const rowY = (row: number): number => NETWORK_HEIGHT + LOG_ROW_HEIGHT * (row + 0.5)

/** Draws the newest entries of a server's log. Equal zxids share a column, and a small cell stands for older ones. */
const drawLog = (moment: Moment, server: ServerView, row: number): readonly Shape[] => {
  const { logs } = moment.view
  const columns = shownZxids(logs)
  const entries = columns.flatMap((zxid, column) => {
    const entry = entryOf(moment, server, zxid)
    if (entry === undefined) return []
    const at = { x: LOG_X + CELL_WIDTH * (column + 0.5), y: rowY(row) }
    return group(`entry ${server.id} ${zxid}`, `entry ${entry.look}${server.status === 'down' ? ' down' : ''}`, at, [
      box(CELL_WIDTH - 4, 19, 4),
      text('label', 3.6, entry.label),
      ...(entry.look === 'struck' ? [STRIKE] : []),
    ])
  })
  const hasOlder = [...(logs.rows.get(server.id)?.keys() ?? [])].some((zxid) => !columns.includes(zxid))
  const older = hasOlder ? [pill(`older ${server.id}`, 'older', { x: LOG_X - 10, y: rowY(row) }, '…')] : []
  const title = text('title', 3.8, `Log of ${server.name}`)
  return [group(`log ${server.id}`, 'log', { x: 4, y: rowY(row) }, [title]), ...older, ...entries]
}

const STRIKE = line('strike', 'strike', [
  { x: -22, y: 6 },
  { x: 22, y: -6 },
])

const LEGEND = [
  { progress: 'unsynced', x: 12 },
  { progress: 'stored', x: 92 },
  { progress: 'committed', x: 160 },
  { progress: 'known', x: 242 },
] as const

const drawLegend = (rows: number): readonly Shape[] =>
  LEGEND.map(({ progress, x }) =>
    group(`legend ${progress}`, `key ${progress}`, { x, y: rowY(rows) + 2 }, [
      box(11, 11, 3),
      text('note', 3.3, PROGRESS[progress], 10),
    ]),
  )

/** Uses the last row of the legend while no quorum needs it. */
const drawSnapshotNote = (moment: Moment): readonly Shape[] => {
  const note = snapshotNoteOf(moment)
  const at = { x: 6, y: rowY(moment.view.servers.length) + 19 }
  return note === undefined ? [] : [group('legend snapshot', 'key snapshot-key', at, [text('note', 3.3, note)])]
}
