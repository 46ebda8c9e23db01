/** Tests that no text reaches the terminal as a control sequence, and that JSON keeps its value. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { draw, escapeAllWrites } from '../../../tools/cli/terminal.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { runZab, zabProgram } from '../../support/zab-process.js'

const RAW = 'a\u001b[2J\u009b\r\u202eb'
const ESCAPED = String.raw`a\u001b[2J\u009b\u000d\u202eb`
const UNPRINTABLE = /(?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u

const written = (write: (stream: Writable) => void): string => {
  let text = ''
  const stream = new Writable({
    write: (chunk, _encoding, done) => {
      text += String(chunk)
      done()
    },
  })
  escapeAllWrites(stream)
  write(stream)
  return text
}

it('escapes bytes, even if a character spans two writes', () => {
  const text = written((stream) => {
    for (const byte of Buffer.from(`${RAW}é\n`)) stream.write(Uint8Array.of(byte))
  })
  expect(text).toBe(`${ESCAPED}é\n`)
})

it('draws its own control sequences, but none from a text', () => {
  const text = written((stream) =>
    draw(stream, [{ kind: 'EraseLine' }, RAW, { kind: 'Colored', color: 'red', text: RAW }]),
  )
  expect(text).toBe(`\r\u001b[K${ESCAPED}\u001b[31m${ESCAPED}\u001b[39m`)
})

it('keeps the value of JSON', async () => {
  const piece = fc.oneof(
    fc.string({ unit: 'binary', maxLength: 3 }),
    fc.constantFrom(RAW, '\\', '"', '\ud800', '\u{e0001}'),
  )
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 8 }), (pieces) => {
      const value = { [RAW]: pieces.join('') }
      const text = written((stream) => stream.write(JSON.stringify(value, undefined, 2)))
      expect(text).not.toMatch(UNPRINTABLE)
      expect(JSON.parse(text)).toEqual(value)
    }),
  )
})

it('escapes an error of Commander', () => {
  expect(runZab('status', `--${RAW}`).stderr).toContain(ESCAPED)
})

it('escapes an uncaught error', { tags: 'gate' }, () => {
  const crash = `process.stdout._write = () => queueMicrotask(() => { throw new Error(${JSON.stringify(RAW)}) })`
  const words = [`--import=data:text/javascript,${encodeURIComponent(crash)}`, zabProgram(), 'museum']
  const { status, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' })
  expect([status, stderr]).toEqual([1, expect.stringContaining(ESCAPED)])
  expect(stderr).not.toMatch(UNPRINTABLE)
})

it('escapes the name of a file in a report, and keeps it in JSON', { tags: 'gate' }, () => {
  const file = join(temporaryDirectory(), RAW)
  writeFileSync(file, '{"event":"history","version":1}\n')
  const [text, json] = [runZab('check', file).stdout, runZab('check', file, '--json').stdout]
  expect(text + json).not.toMatch(UNPRINTABLE)
  expect([text, JSON.parse(json).results[0].subject]).toEqual([expect.stringContaining(ESCAPED), file])
})
