/** Vitest's global setup. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execFileSync } from 'node:child_process'
import type { TestProject } from 'vitest/node'

declare module 'vitest' {
  interface ProvidedContext {
    /** A temporary directory that all test files of one run share. */
    readonly runDirectory: string
  }
}

/** Updates dist/, which most tests import or run. This file imports no sources, because dist/ may not exist yet. */
export const setup = (project: TestProject): (() => void) => {
  execFileSync(process.execPath, [join(project.config.root, 'tools/build/bootstrap.mjs'), 'build'])
  // On macOS, this path contains a symbolic link. The product reports resolved paths, which tests compare with their own.
  process.env['TMPDIR'] = realpathSync(tmpdir())
  const directory = mkdtempSync(join(tmpdir(), 'zab-run-'))
  project.provide('runDirectory', directory)
  return () => rmSync(directory, { recursive: true })
}
