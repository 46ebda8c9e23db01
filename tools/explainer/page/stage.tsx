/** The animated picture of the ensemble. The picture is hidden from screen readers, and its buttons describe it. */
import { useMemo } from 'preact/hooks'
import type { ServerView, View } from '../run/view.js'
import { PROGRESS } from '../run/vocabulary.js'
import { drawMessages } from '../stage/draw-messages.js'
import { drawStage, showEpochs, showStatus } from '../stage/draw-stage.js'
import { drawTimeouts, showTimeout } from '../stage/draw-timeouts.js'
import { progressOf } from '../stage/entries.js'
import { actionsFor } from '../stage/faults.js'
import { STAGE_WIDTH, layoutOf } from '../stage/layout.js'
import type { Moment } from '../stage/narration.js'
import type { Overlap } from '../stage/quorums.js'
import type { Act } from './controls.js'
import { ServerMenu } from './server-menu.js'
import { elementOf } from './shapes.js'
import { prefersReducedMotion } from './use-playback.js'

interface Properties {
  readonly moment: Moment
  readonly next: Moment | undefined
  /** The fraction of the way to the next moment. */
  readonly progress: number
  readonly overlap: Overlap | undefined
  readonly act: Act
  readonly onMenu: (isOpen: boolean) => void
}

/** With reduced motion, a timeout runs down in this number of jumps between two moments. */
const COUNTDOWN_JUMPS = 4

/** Renders the stage. Only the timeouts and the messages are redrawn in every animation frame. */
export const Stage = ({ moment, next, progress, overlap, act, onMenu }: Properties) => {
  const { view } = moment
  const { height } = layoutOf(view)
  const picture = useMemo(() => <g>{drawStage(moment, overlap).map(elementOf)}</g>, [moment, overlap])
  const buttons = useMemo(() => <ServerButtons view={view} act={act} onMenu={onMenu} />, [view, act, onMenu])
  const isStill = prefersReducedMotion()
  const countdown = isStill ? Math.floor(progress * COUNTDOWN_JUMPS) / COUNTDOWN_JUMPS : progress
  const viewBox = `0 0 ${STAGE_WIDTH} ${height}`
  return (
    <section class="stage-area" aria-label="Servers">
      <div class="stage-frame" style={{ '--ratio': STAGE_WIDTH / height }}>
        <svg class="stage" viewBox={viewBox} aria-hidden="true">
          {picture}
        </svg>
        <svg class="stage flights" viewBox={viewBox} aria-hidden="true">
          {drawTimeouts(view, next?.view, countdown).map(elementOf)}
          {drawMessages(view, next?.view, isStill ? 0 : progress).map(elementOf)}
        </svg>
        {buttons}
      </div>
    </section>
  )
}

/** Renders a button on top of each server. */
const ServerButtons = ({ view, act, onMenu }: Pick<Properties, 'act' | 'onMenu'> & { readonly view: View }) => {
  const { height, serverAt, serverRadius } = layoutOf(view)
  const percent = (value: number, whole: number): string => `${(100 * value) / whole}%`
  return (
    <>
      {view.servers.map((server) => {
        const description = describeServer(server, view)
        const { x, y } = serverAt(server.id)
        const style = {
          left: percent(x - serverRadius, STAGE_WIDTH),
          top: percent(y - serverRadius, height),
          width: percent(2 * serverRadius, STAGE_WIDTH),
        }
        const menu = { description, style, act, actions: actionsFor(server, view), onOpenChange: onMenu }
        return <ServerMenu key={server.id} server={server.id} {...menu} />
      })}
    </>
  )
}

/** Describes a server and the newest entries of its log. */
const describeServer = (server: ServerView, { logs, atMs }: View): string => {
  const newest = [...(logs.rows.get(server.id)?.values() ?? [])].slice(-3)
  const log = newest.map((cell) => `${cell.zxid} ${PROGRESS[progressOf(cell, server)]}`).join('; ')
  const timeout = server.timeout === undefined ? [] : [showTimeout(server.timeout, atMs)]
  const state = [showStatus(server), ...showEpochs(server), ...timeout].join(', ')
  return `Server ${server.name}, ${state}. Log: ${log || 'empty'}.`
}
