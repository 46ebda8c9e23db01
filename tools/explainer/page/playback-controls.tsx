/** The time line with its chapters, and the playback buttons. Their positions do not depend on the run. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { lastOf } from '../run/timeline.js'
import type { Chapter, Player } from '../stage/player.js'
import { chaptersOf, hasEnded, seek, togglePlayback, undo } from '../stage/player.js'
import { SPEEDS } from '../stage/pacing.js'
import { scaleOf, widthOfChapter, widthOfChapters } from '../stage/scale.js'
import { WriteButtons } from './writes.js'

/** Applies a transition to the player. */
export type Update = (transition: (player: Player) => Player) => void

interface Properties {
  readonly player: Player
  readonly update: Update
  readonly back: () => void
  readonly forward: () => void
}

const ICONS = {
  Back: 'M7 5v14M19 5v14l-9-7z',
  Step: 'M17 5v14M5 5v14l9-7z',
  Play: 'M7 4v16l13-8z',
  Pause: 'M7 5h2v14H7zM15 5h2v14h-2z',
  Replay: 'M5 4v5h5M5.5 9A7.5 7.5 0 1 1 5 14',
  Undo: 'M9 5 4 10l5 5M4 10h10a5 5 0 0 1 0 10h-3',
} as const

interface ButtonProperties {
  readonly label: keyof typeof ICONS
  readonly control: string
  readonly shortcut?: string
  readonly onClick: () => void
  /** An unavailable button keeps the focus, unlike a disabled one. */
  readonly isUnavailable?: boolean
}

const Button = ({ label, control, shortcut, onClick, isUnavailable = false }: ButtonProperties) => (
  <button
    type="button"
    data-control={control}
    data-state={label}
    data-repeats={shortcut?.startsWith('Arrow') === true ? '' : undefined}
    aria-keyshortcuts={shortcut}
    aria-disabled={isUnavailable}
    onClick={onClick}
  >
    <svg viewBox="0 0 24 24" aria-hidden="true">
      <path d={ICONS[label]} />
    </svg>
    {label}
  </button>
)

/** Renders the time line and the buttons. `children` follow the buttons of playback. */
export const PlaybackControls = ({
  player,
  update,
  back,
  forward,
  write,
  children,
}: Properties & { readonly write: (server: number) => void; readonly children: ComponentChildren }) => {
  const { position, start, isPlaying, undoable } = player
  const whenPaused = hasEnded(player) ? 'Replay' : 'Play'
  return (
    <nav class="playback" aria-label="Playback">
      <TimeLine {...{ player, update, back, forward }} />
      <div class="buttons">
        <Button label="Back" control="back" shortcut="ArrowLeft" onClick={back} isUnavailable={position === start} />
        <Button
          label={isPlaying ? 'Pause' : whenPaused}
          control="play"
          shortcut="Space"
          onClick={() => update(togglePlayback)}
        />
        <Button label="Step" control="step" shortcut="ArrowRight" onClick={forward} isUnavailable={hasEnded(player)} />
        <Button label="Undo" control="undo" onClick={() => update(undo)} isUnavailable={undoable.length === 0} />
        {children}
      </div>
      <WriteButtons servers={player.run.frames[0]?.servers ?? []} write={write} />
    </nav>
  )
}

/** Renders the choice of the playback speed. */
export const Speed = ({ speed, setSpeed }: { readonly speed: number; readonly setSpeed: (speed: number) => void }) => (
  <select
    data-control="speed"
    aria-label="Playback speed"
    title="Playback speed"
    value={speed}
    onChange={(event) => setSpeed(Number(event.currentTarget.value))}
  >
    {SPEEDS.map((each) => (
      <option key={each} value={each}>
        {each}×
      </option>
    ))}
  </select>
)

/** Renders the chapters above the slider. If the names do not fit, both scroll together. */
const TimeLine = ({ player, update, back, forward }: Properties) => {
  const { position, start, isPlaying } = player
  // A live run is simulated one position ahead. Without that position, the slider rests at its end.
  const last = Math.max(position, lastOf(player.run) - (player.isLive ? 1 : 0))
  const chapters = chaptersOf(player)
  const { placeOf, positionAt } = scaleOf(chapters, start, last)
  const go = (to: number): void => update((now) => seek(now, to))
  // The slider's own increment may be less than one position.
  const step = (event: KeyboardEvent): void => {
    if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return
    event.preventDefault()
    if (event.key === 'ArrowUp') forward()
    else back()
  }
  return (
    <div class="timeline" style={{ '--characters': widthOfChapters(chapters) }}>
      <Chapters chapters={chapters} position={position} go={go} />
      <input
        type="range"
        max={1}
        step="any"
        value={placeOf(position)}
        data-position={position}
        aria-label="Position in the run"
        aria-valuetext={isPlaying ? 'playing' : `step ${position} of ${last}`}
        onInput={(event) => go(positionAt(event.currentTarget.valueAsNumber))}
        onKeyDown={step}
      />
    </div>
  )
}

interface ChaptersProperties {
  readonly chapters: readonly Chapter[]
  readonly position: number
  readonly go: (position: number) => void
}

/** Renders one button per chapter, with its mark below its name, and keeps the current one in view. */
const Chapters = ({ chapters, position, go }: ChaptersProperties) => {
  const list = useRef<HTMLOListElement>(null)
  const current = chapters.findLastIndex((chapter) => chapter.position !== undefined && chapter.position <= position)
  useLayoutEffect(() => {
    list.current?.children[Math.max(0, current)]?.scrollIntoView({ block: 'nearest', inline: 'nearest' })
  }, [current, chapters[current]?.title])
  return (
    <ol class="chapters" ref={list} aria-label="Chapters">
      {chapters.map((chapter, index) => (
        <li key={index} style={{ flexGrow: widthOfChapter(chapter) }}>
          <button
            type="button"
            data-chapter={chapter.title}
            aria-current={index === current ? 'step' : undefined}
            aria-disabled={chapter.position === undefined}
            onClick={() => (chapter.position === undefined ? undefined : go(chapter.position))}
          >
            {chapter.title}
          </button>
        </li>
      ))}
    </ol>
  )
}
