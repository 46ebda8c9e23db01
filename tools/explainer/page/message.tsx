/** An in-flight message in the network diagram. */
import { useState } from 'preact/hooks'
import type { Command } from '../../../simulation/world/command.js'
import { messageActionsOf } from '../run/message-actions.js'
import type { MessageView } from '../run/view.js'
import { lookOf } from '../stage/draw-messages.js'
import type { Point } from '../stage/shape.js'
import { messagePoint, dropActionAt } from './geometry.js'

interface Properties {
  readonly message: MessageView
  readonly from: Point
  readonly to: Point
  readonly isChosen: boolean
  readonly choose: () => void
  readonly act: (...commands: readonly Command[]) => void
}

/** A drag shorter than this distance, in SVG units, counts as a click. */
const CLICK_TOLERANCE = 4

/** Renders a message. The user can click to select it, or drag it to deliver, delay or drop it. */
export const Message = ({ message, from, to, isChosen, choose, act }: Properties) => {
  // The pointer position during a drag, and otherwise undefined.
  const [dragged, drag] = useState<Point>()
  const queuePoint = messagePoint(from, to, message.queueIndex)
  const at = dragged ?? queuePoint
  const dropAction = dragged === undefined ? undefined : dropActionAt(dragged, from, to)
  const actions = messageActionsOf(message)

  /** Ends a drag. Runs the action for the drop position, or selects the message if the pointer barely moved. */
  const release = (): void => {
    drag(undefined)
    if (dropAction !== undefined) act(actions[dropAction].command)
    else if (dragged === undefined || Math.hypot(dragged.x - queuePoint.x, dragged.y - queuePoint.y) < CLICK_TOLERANCE)
      choose()
  }
  const label = labelOf(message)
  // A vote is a circle. Any other message is a pill, with about 6.6 units per character of its label.
  const width = message.port === 'election' ? 19 : 16 + 6.6 * label.length
  const stateClasses = `${isChosen ? ' chosen' : ''}${message.isHeldBack ? ' held' : ''}${dragged === undefined ? '' : ' dragged'}`
  return (
    <g
      class={`message pill ${lookOf(message)}${stateClasses}`}
      style={{ transform: `translate(${at.x}px, ${at.y}px)` }}
      onPointerDown={(event) => {
        event.currentTarget.setPointerCapture(event.pointerId)
        drag(queuePoint)
      }}
      onPointerMove={(event) => {
        if (dragged !== undefined) drag(pointUnder(event))
      }}
      onPointerUp={release}
      onPointerCancel={() => drag(undefined)}
    >
      <title>{`${message.what}, ${message.from} → ${message.to}`}</title>
      <rect x={-width / 2} y={-9.5} width={width} height={19} rx={9.5} />
      <text y="3.5">{label}</text>
      {dropAction === undefined ? null : (
        <text class="drop-hint" y="-17">
          {actions[dropAction].label}
        </text>
      )}
    </g>
  )
}

/** Returns the label of a message: the candidate's id if the message is a vote, and otherwise the message type. */
const labelOf = ({ port, what }: MessageView): string =>
  port === 'election' ? (/\d+/.exec(what)?.[0] ?? '') : (what.split(' ')[0] ?? '')

/** Returns the pointer position in SVG coordinates. */
const pointUnder = ({ clientX, clientY, currentTarget }: PointerEvent): Point | undefined => {
  const toWindow = currentTarget instanceof SVGElement ? currentTarget.ownerSVGElement?.getScreenCTM() : undefined
  return toWindow === undefined || toWindow === null
    ? undefined
    : new DOMPoint(clientX, clientY).matrixTransform(toWindow.inverse())
}
