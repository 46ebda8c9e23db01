/** A position in pixels, measured from the upper left corner. */
export interface Point {
  readonly x: number
  readonly y: number
}

/** A page in a real browser. */
export interface BrowserPage {
  /** Console messages and uncaught errors. */
  readonly problems: readonly string[]
  /** The URLs that the page has requested. */
  readonly requests: readonly string[]
  readonly show: (colorScheme: 'light' | 'dark', width: number) => Promise<void>
  /** Requires `canNavigate`. */
  readonly goto: (url: string) => Promise<unknown>
  /** Requires `canNavigate`. */
  readonly back: () => Promise<unknown>
  /** Requires `canNavigate`. */
  readonly reload: () => Promise<unknown>
  /** Waits for the first element that matches, and clicks it. */
  readonly click: (selector: string) => Promise<void>
  readonly doubleClick: (selector: string) => Promise<void>
  /** Requires a device with `hasTouch`. */
  readonly tap: (selector: string) => Promise<void>
  /** Runs the page's timers and animation frames of the next `ms` without waiting. Requires `hasClock`. */
  readonly runFor: (ms: number) => Promise<void>
  /** Presses a named key, such as `ArrowRight`. */
  readonly press: (key: string) => Promise<void>
  /** Drags the mouse between two points in the window. */
  readonly drag: (from: Point, to: Point) => Promise<void>
  /** Evaluates an expression in the page. */
  readonly evaluate: (code: string) => Promise<unknown>
  readonly screenshot: (path: string) => Promise<unknown>
  readonly close: () => Promise<void>
}

/** The screen, the input and the preferences that the browser emulates. */
export interface Device {
  readonly viewport: { readonly width: number; readonly height: number }
  readonly hasTouch?: boolean
  readonly isMobile?: boolean
  readonly colorScheme?: 'light' | 'dark'
  readonly reducedMotion?: 'reduce'
}

export interface PageOptions {
  readonly canNavigate?: boolean
  readonly hasClock?: boolean
  readonly device?: Device
}

/** @param executablePath the path of Chromium */
export const openPage: (executablePath: string, address: string, options?: PageOptions) => Promise<BrowserPage>
