/** The current line of the narration, and the comparison of logs that goes with the picture of two quorums. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import * as Zxids from '../../../src/core/zxid.js'
import type { Caption } from '../stage/captions.js'
import type { Overlap } from '../stage/quorums.js'
import { compareWithCandidate } from '../stage/quorums.js'
import { ClauseText } from './clause.js'
import { prefersReducedMotion } from './use-playback.js'

interface Properties {
  readonly caption: Caption
  /** Follows the text. It is not part of the region that screen readers announce. */
  readonly children: ComponentChildren
}

const FADE = { duration: 300, easing: 'ease-out' }

/** Prevents a line break between a noun and its number, or between a request and its path. */
const keepNumbers = (sentence: string): string =>
  sentence.replace(/(?<=server|epoch|client|write) (?=\d)|(?<=\(\w{1,9}) (?=\/)/gi, '\u00a0')

/** Renders a caption, which fades in whenever its headline changes. */
export const CaptionPanel = ({ caption, children }: Properties) => {
  const { headline, prompt, detail, overlap, isViolation, chapter, rule, event } = caption
  const text = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    text.current?.parentElement?.scrollTo(0, 0)
    if (!prefersReducedMotion())
      text.current?.animate({ opacity: [0.2, 1], transform: ['translateY(6px)', 'none'] }, FADE)
  }, [headline])
  return (
    <section
      class={`narration${isViolation ? ' violation' : ''}`}
      aria-label="Narration"
      tabIndex={0}
      data-chapter={chapter}
      data-event={event?.kind}
    >
      <div ref={text} aria-live="polite" aria-atomic="true">
        <h2>
          {keepNumbers(headline)} {prompt === undefined ? null : <strong>{prompt}</strong>}
        </h2>
        {detail === undefined ? null : <p>{keepNumbers(detail)}</p>}
      </div>
      {rule === undefined ? null : <ClauseText key={rule} id={rule} />}
      {overlap === undefined ? null : <Comparison overlap={overlap} />}
      {children}
    </section>
  )
}

/** Renders the epoch and the last zxid of each server that has promised, and marks the servers in both quorums. */
const Comparison = ({ overlap }: { readonly overlap: Overlap }) => (
  <table class="comparison">
    <caption class="visually-hidden">The logs of the servers that promised epoch {overlap.epoch}</caption>
    <thead>
      <tr>
        <th scope="col">promised</th>
        <th scope="col">epoch</th>
        <th scope="col">last</th>
        <th scope="col">compared</th>
      </tr>
    </thead>
    <tbody>
      {overlap.promisers.map((promiser) => (
        <tr key={promiser.id} class={overlap.shared.includes(promiser.id) ? 'shared' : ''}>
          <th scope="row">
            Server {promiser.id} {overlap.shared.includes(promiser.id) ? <mark>in both majorities</mark> : null}
          </th>
          <td>{promiser.currentEpoch}</td>
          <td>{Zxids.show(promiser.lastZxid)}</td>
          <td>{promiser.id === overlap.candidate ? 'candidate' : compareWithCandidate(overlap, promiser)}</td>
        </tr>
      ))}
    </tbody>
  </table>
)
