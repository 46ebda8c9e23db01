/** Draws the lost-writes schedule of docs/findings/reproduce.py. The zxids come from a run on ZooKeeper 3.9.6. */
import type { Cell, Panel, Picture, Row } from './logs-svg.js'

const OLD: Cell = { text: '1:1–1:5', shade: 'committed' }
const TAIL: Cell = { text: '1:6', shade: 'open' }
const WRITES: Cell = { text: '2:1–2:52', shade: 'committed' }
const GAP: Cell = { ...WRITES, shade: 'missing' }
const LATER: Cell = { text: '2:53…', shade: 'committed' }

const COMPLETE = [OLD, WRITES, LATER]
const BROKEN = [OLD, TAIL, GAP, LATER]

type Server = Omit<Row, 'name'>

const server = (role: string, cells: readonly Cell[]): Server => ({ role, cells })

/** Returns a highlighted server row with a note. */
const highlighted = (role: string, cells: readonly Cell[], note: string): Server => ({
  role,
  cells,
  note,
  isHighlighted: true,
})

/** Returns the panel for one step of the schedule. Servers are numbered from 1. */
const step = (heading: string, servers: readonly Server[]): Panel => ({
  heading,
  rows: servers.map((row, index) => ({ name: String(index + 1), ...row })),
})

const panels = [
  step('Step 1: Server 4 is killed, and the leader is paused', [
    server('follows 5', [OLD]),
    server('follows 5', [OLD]),
    server('follows 5', [OLD]),
    server('is down', [OLD]),
    server('leads, paused', [OLD]),
  ]),
  step('Step 2: Client A writes 50 nodes and takes the lock', [
    server('follows 3', [OLD, WRITES]),
    server('follows 3', [OLD, WRITES]),
    highlighted('leads epoch 2', [OLD, WRITES], 'acknowledged'),
    server('is down', [OLD]),
    server('is paused', [OLD]),
  ]),
  step('Step 3: Server 5 logs 1:6 and receives a snapshot', [
    server('follows 3', COMPLETE),
    server('follows 3', COMPLETE),
    server('leads epoch 2', COMPLETE),
    server('is down', [OLD]),
    highlighted('follows 3', BROKEN, 'has 50 of 50'),
  ]),
  step('Step 4: Server 5 sends its log to server 4', [
    server('follows 5', COMPLETE),
    server('follows 5', COMPLETE),
    server('is down', COMPLETE),
    highlighted('follows 5', BROKEN, 'has 0 of 50'),
    server('leads epoch 3', BROKEN),
  ]),
  step('Step 5: Server 4 grants the same lock to client B', [
    highlighted('follows 4', COMPLETE, 'A has the lock'),
    server('follows 4', COMPLETE),
    server('is down', COMPLETE),
    highlighted('leads epoch 4', BROKEN, 'B has the lock'),
    server('is down', BROKEN),
  ]),
]

/** The transaction logs of the five servers after each step. */
export const lostWrites: Picture = {
  title: 'How Apache ZooKeeper 3.9.6 loses acknowledged writes',
  description: [
    ...panels.map(({ heading }) => `${heading}.`),
    'In the end, the logs of servers 4 and 5 contain the uncommitted 1:6 and lack the committed 2:1 to 2:52.',
  ].join(' '),
  panels,
}
