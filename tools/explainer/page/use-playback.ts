/** Drives playback from the browser's animation frames. */
import { cancelFrame, frame } from 'motion'
import { useEffect } from 'preact/hooks'

/** Returns whether the user has asked for less motion. Messages then jump from one position to the next. */
export const prefersReducedMotion = (): boolean => matchMedia('(prefers-reduced-motion: reduce)').matches

/** Calls `onFrame` with the elapsed time in every animation frame, while `isRunning` is true. */
export const usePlayback = (isRunning: boolean, onFrame: (deltaMs: number) => void): void => {
  useEffect(() => {
    if (!isRunning) return undefined
    // Motion limits `delta`, so the run does not jump ahead after the tab was hidden.
    const update = frame.update(({ delta }) => onFrame(delta), true)
    return () => cancelFrame(update)
  }, [isRunning, onFrame])
}
