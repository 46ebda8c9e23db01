/** Locates the `zab` program, so that a command can start servers from the same build. */
import { fileURLToPath } from 'node:url'

/** This file is next to the main module in the sources, in the compiled modules and in the bundle. */
export const MAIN = fileURLToPath(new URL(import.meta.url.endsWith('.ts') ? 'main.ts' : 'main.js', import.meta.url))

/** The Node.js arguments that run `zab server`. The caller appends the path of a zoo.cfg. */
export const SERVER_ARGUMENTS: readonly string[] = [...process.execArgv, MAIN, 'server']
