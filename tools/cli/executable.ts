/** Locates the `zab` program, so that a command can start servers from the same build. */
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'

/** This file is next to the entry points in the sources, in the compiled modules and in the bundle. */
const entryPoint = (name: string): string =>
  fileURLToPath(new URL(`${name}${extname(import.meta.url)}`, import.meta.url))

export const MAIN = entryPoint('main')

/** The program of a worker thread of `zab fuzz`. */
export const FUZZ_WORKER = entryPoint('fuzz-worker')

/** The Node.js arguments that run `zab server`. The caller appends the path of a zoo.cfg. */
export const SERVER_ARGUMENTS: readonly string[] = [...process.execArgv, MAIN, 'server']
