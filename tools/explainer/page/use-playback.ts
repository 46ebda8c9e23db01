/** Drives playback from the browser's animation frames. */
import { useLayoutEffect } from 'preact/hooks'

/** Returns whether the user has asked for less motion. Messages then jump from one position to the next. */
export const prefersReducedMotion = (): boolean => matchMedia('(prefers-reduced-motion: reduce)').matches

/** The limit for the time of one frame, so that the run does not jump ahead after the tab was hidden. */
const MAX_FRAME_MS = 100

/** Calls `onFrame` with the elapsed time in every animation frame, while `isRunning` is true. */
export const usePlayback = (isRunning: boolean, onFrame: (deltaMs: number) => void): void => {
  useLayoutEffect(() => {
    if (!isRunning) return undefined
    let previousMs: number | undefined
    const onAnimationFrame = (nowMs: number): void => {
      request = requestAnimationFrame(onAnimationFrame)
      onFrame(Math.min(MAX_FRAME_MS, nowMs - (previousMs ?? nowMs)))
      previousMs = nowMs
    }
    let request = requestAnimationFrame(onAnimationFrame)
    return () => cancelAnimationFrame(request)
  }, [isRunning, onFrame])
}
