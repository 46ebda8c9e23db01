/** The network diagram. It is hidden from screen readers, because the panels offer the same content and actions. */
import type { Command } from '../../../simulation/world/command.js'
import type { Cut } from '../run/frame.js'
import type { MessageView, ServerView } from '../run/view.js'
import { showStatus } from '../stage/draw-stage.js'
import { drawTimeout } from '../stage/draw-timeouts.js'
import type { Point } from '../stage/shape.js'
import { HEIGHT, SERVER_RADIUS, WIDTH, pointOf } from './geometry.js'
import { Message } from './message.js'
import { elementOf } from './shapes.js'

interface Properties {
  readonly atMs: number
  readonly servers: readonly ServerView[]
  readonly messages: readonly MessageView[]
  readonly cuts: readonly Cut[]
  readonly active: ReadonlySet<number>
  /** The key of the selected message and the id of the selected server. */
  readonly chosen: { readonly message: string | undefined; readonly server: number }
  readonly onMessage: (message: MessageView) => void
  readonly onServer: (server: number) => void
  readonly act: (...commands: readonly Command[]) => void
}

/** Renders the servers, their links and the in-flight messages. */
export const Network = ({ atMs, servers, messages, cuts, active, chosen, onMessage, onServer, act }: Properties) => {
  const points = new Map(servers.map(({ id }, index) => [id, pointOf(index, servers.length)]))
  const at = (id: number): Point => points.get(id) ?? { x: 0, y: 0 }
  return (
    <svg class="network" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} aria-hidden="true">
      {servers.flatMap(({ id }) =>
        servers
          .filter((other) => other.id > id)
          .map((other) => (
            <Line key={`${id} ${other.id}`} from={at(id)} to={at(other.id)} isCut={isBetween(cuts, id, other.id)} />
          )),
      )}
      {servers.map((server) => (
        <Server
          key={server.id}
          server={server}
          atMs={atMs}
          point={at(server.id)}
          state={`${active.has(server.id) ? ' active' : ''}${chosen.server === server.id ? ' chosen' : ''}`}
          onChoose={() => onServer(server.id)}
        />
      ))}
      {messages.map((message) => (
        <Message
          key={message.key}
          message={message}
          from={at(message.from)}
          to={at(message.to)}
          isChosen={chosen.message === message.key}
          choose={() => onMessage(message)}
          act={act}
        />
      ))}
    </svg>
  )
}

const isBetween = (cuts: readonly Cut[], one: number, other: number): boolean =>
  cuts.some(({ from, to }) => (from === one && to === other) || (from === other && to === one))

interface LineProperties {
  readonly from: Point
  readonly to: Point
  readonly isCut: boolean
}

const Line = ({ from, to, isCut }: LineProperties) => (
  <line class={isCut ? 'line cut' : 'line'} x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
)

interface ServerProperties {
  readonly server: ServerView
  readonly atMs: number
  readonly point: Point
  readonly state: string
  readonly onChoose: () => void
}

/** Renders a server as a circle with its name, role and timeout. `state` holds extra CSS classes, each after a space. */
const Server = ({ server, atMs, point: { x, y }, state, onChoose }: ServerProperties) => (
  <g
    class={`server node ${server.isFrozen ? 'frozen' : server.status}${state}`}
    transform={`translate(${x} ${y})`}
    onClick={onChoose}
  >
    <circle class="body" r={SERVER_RADIUS} />
    <text class="name" y="1">
      {server.name}
    </text>
    <text class="server-status" y="16">
      {showStatus(server)}
    </text>
    {server.timeout === undefined ? null : elementOf(drawTimeout(server.timeout, atMs, SERVER_RADIUS))}
  </g>
)
