/** In pixels, from the upper left corner. */
export interface Place {
  readonly x: number
  readonly y: number
}

/** A page in a real browser. */
export interface BrowserPage {
  /** What its console has said. */
  readonly problems: readonly string[]
  /** What it has asked for. */
  readonly requests: readonly string[]
  readonly show: (colorScheme: 'light' | 'dark', width: number) => Promise<void>
  /** Requires `canNavigate`. */
  readonly goto: (url: string) => Promise<unknown>
  /** Waits for the first element that matches, and clicks it. */
  readonly click: (selector: string) => Promise<void>
  /** A key by its name: `ArrowRight`. */
  readonly press: (key: string) => Promise<void>
  /** With the mouse, from one place of the window to another. */
  readonly drag: (from: Place, to: Place) => Promise<void>
  /** The value of an expression in the page. */
  readonly evaluate: (code: string) => Promise<unknown>
  readonly screenshot: (path: string) => Promise<unknown>
  readonly close: () => Promise<void>
}

/** @param executablePath of Chromium */
export const openPage: (executablePath: string, address: string, options?: { readonly canNavigate: boolean }) => Promise<BrowserPage>
