/** Keeps the address equal to the state of the page, so that a reload or a copied address loses nothing. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { lastOf } from '../run/timeline.js'
import type { Screen } from './link.js'
import { linkTo } from './link.js'

/** The time between two changes of the address. Safari refuses more than 100 in 30 seconds. */
const INTERVAL_MS = 350

/** Writes each new screen into the address. Of the screens that change within one interval, it writes the last. */
export const useAddress = (screen: Screen): void => {
  const writer = useRef({ latest: screen, isStale: false, isBusy: false }).current
  const { run, position, isPlaying, showsAnswer, userWrites } = screen.player
  const write = async (): Promise<void> => {
    writer.isBusy = true
    while (writer.isStale) {
      writer.isStale = false
      const address = location.href
      const link = await linkTo(writer.latest)
      // Meanwhile, the user may have opened another address.
      if (location.href === address) history.replaceState(undefined, '', link)
      await new Promise((resolve) => setTimeout(resolve, INTERVAL_MS))
    }
    writer.isBusy = false
  }
  useLayoutEffect(() => {
    Object.assign(writer, { latest: screen, isStale: true })
    if (!writer.isBusy) void write()
  }, [run, lastOf(run), position, isPlaying, showsAnswer, userWrites, screen.showsDetails, screen.speed])
}
