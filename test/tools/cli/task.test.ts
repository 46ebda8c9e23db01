/** Tests how long work ends on Ctrl-C, and how verdicts are printed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { WriteStream } from 'node:tty'
import { describe, expect, it, onTestFinished } from 'vitest'
import { printReport } from '../../../tools/cli/output.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { freePort } from '../../support/ports.js'
import { startZab, zabProgram } from '../../support/zab-process.js'

/** Makes the process treat its standard error as a terminal, which shows progress after a fraction of a second. */
const AS_TERMINAL = '--import=data:text/javascript,process.stderr.isTTY=true'

/** Sends one SIGINT after the first progress line. Returns the exit code and the JSON document on standard output. */
const interrupt = async (...args: readonly string[]): Promise<readonly unknown[]> => {
  const child = spawn(process.execPath, [AS_TERMINAL, zabProgram(), ...args, '--json'])
  onTestFinished(() => void child.kill('SIGKILL'))
  let stdout = ''
  child.stdout.setEncoding('utf8').on('data', (part: string) => (stdout += part))
  await once(child.stderr, 'data')
  child.kill('SIGINT')
  await once(child, 'close')
  const document: unknown = JSON.parse(stdout)
  return [child.exitCode, document]
}

describe('Ctrl-C', () => {
  it.each([[['explore', '--timeouts', '3']], [['museum', 'ZK-1419']]])(
    'ends the busy loop of %j with a summary and exit code 4',
    { tags: 'gate' },
    async (args) => {
      expect(await interrupt(...args)).toEqual([4, { outcome: 'interrupted', summary: expect.stringMatching(/\d/) }])
    },
  )

  it('makes a check that waits for input inconclusive', { tags: 'gate' }, async () => {
    expect(await interrupt('check', 'history', '-')).toMatchObject([
      4,
      { results: [{ verdict: { kind: 'Inconclusive' } }] },
    ])
  })

  it('removes the unfinished file of a backup', { tags: 'gate' }, async () => {
    const [port, directory] = [await freePort(), temporaryDirectory()]
    const silent = createServer().listen(port, '127.0.0.1')
    onTestFinished(() => void silent.close())
    const backup = startZab(['backup', `127.0.0.1:${port}`, '--out', join(directory, 'backup')])
    await once(silent, 'connection')
    expect([(await backup.interrupt()).code, readdirSync(directory)]).toEqual([4, []])
  })
})

describe('the color of verdicts', () => {
  const TEXT = 'held: 3 steps\na.ndjson: violation\n  a lock is held\nincomplete: 5 states'
  const printed = async (text: string, isTTY: boolean, env: Readonly<Record<string, string>> = {}): Promise<string> => {
    const parts: string[] = []
    await printReport(text, {
      isTTY,
      hasColors: () => WriteStream.prototype.hasColors({ TERM: 'xterm', ...env }),
      write: (part, done) => [parts.push(part), done?.()],
    })
    return parts.join('')
  }

  it('is green, red or yellow on a terminal', async () => {
    expect((await printed(TEXT, true)).split('\n')).toEqual([
      '\u001b[32mheld\u001b[39m: 3 steps',
      'a.ndjson: \u001b[31mviolation\u001b[39m',
      '  a lock is held',
      '\u001b[33mincomplete\u001b[39m: 5 states',
    ])
  })

  it('is absent in a pipe and with NO_COLOR', async () => {
    expect(await printed(TEXT, false)).toBe(TEXT)
    expect(await printed(TEXT, true, { NO_COLOR: '1' })).toBe(TEXT)
  })

  it.each(['  value: held', 'a: consistent: violation', '\u001b[32mheld'])(
    'is absent from the imitation %j',
    async (text) => {
      expect(await printed(text, true)).not.toContain('\u001b')
    },
  )
})
