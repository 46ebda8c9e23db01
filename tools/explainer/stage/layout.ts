/** The geometry of the stage: the clients on the left, the servers in a ring, and their logs below. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { View } from '../run/view.js'
import type { Point } from './shape.js'

export const STAGE_WIDTH = 420
export const NETWORK_HEIGHT = 300
export const LOG_ROW_HEIGHT = 24
const LEGEND_HEIGHT = 40
const CLIENT_X = 38
const CLIENT_SPACING = 84

export interface Layout {
  readonly height: number
  /** With more than three servers, there is no room for long labels or for queues of messages. */
  readonly isCrowded: boolean
  readonly centre: Point
  readonly serverRadius: number
  readonly serverAt: (id: ServerId) => Point
  readonly clientAt: (index: number) => Point
}

/** Returns the layout for the servers of a view. The highest id is at the top, because it wins the first election. */
export const layoutOf = ({ servers }: View): Layout => {
  const count = servers.length
  const isTriangle = count <= 3
  // A triangle reaches only half as far below its centre as above it.
  const centre = isTriangle ? { x: 238, y: 172 } : { x: 244, y: count === 5 ? 153 : 142 }
  const radius = isTriangle ? { x: 138, y: 120 } : { x: 122, y: count === 5 ? 112 : 104 }
  return {
    height: NETWORK_HEIGHT + LOG_ROW_HEIGHT * count + LEGEND_HEIGHT,
    isCrowded: !isTriangle,
    centre,
    serverRadius: isTriangle ? 36 : 31,
    serverAt: (id) => {
      const angle = (2 * Math.PI * (servers.findIndex((server) => server.id === id) + 1)) / count
      return { x: centre.x - radius.x * Math.sin(angle), y: centre.y - radius.y * Math.cos(angle) }
    },
    clientAt: (index) => ({ x: CLIENT_X, y: 34 + CLIENT_SPACING * index }),
  }
}
