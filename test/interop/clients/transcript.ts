/** Normalizes transcripts by masking times, zxids, ports and session ids. */
import { splitEvents } from '../../support/apache.js'

/** The replacements are applied in order. */
const VARIABLE: readonly (readonly [RegExp, string])[] = [
  [/(?<=\b[cm]time = ).*/, 'TIME'],
  [/(?<=\b[cmp]Zxid = )0x[0-9a-f]+/, 'ZXID'],
  [/(?<= zxid: )\d+$/, 'ZXID'],
  [/(?<=^ephemeralOwner = )0x[0-9a-f]{2,}/, 'SESSION'],
  [/(?<=^> kill )\d+/, 'PORT'],
  [/(?<=127\.0\.0\.1:)\d+/g, 'PORT'],
  [/(?<=127\.0\.0\.1:PORT:)\d+/, 'PORT'],
]

/** The native npm client prints a `yield:` line for each failed connection attempt. */
const isNoise = (line: string): boolean => line === '' || line.startsWith('SLF4J: ') || line.startsWith('yield:')

/** Apache ZooKeeper stores ephemeral nodes in a hash set, so their order is arbitrary. */
const withSortedList = (line: string): string =>
  line.startsWith('[') && line.endsWith(']') ? `[${line.slice(1, -1).split(', ').toSorted().join(', ')}]` : line

/** Returns the normalized transcript, with zkCli.sh events moved after the responses. */
export const normalizeTranscript = (lines: readonly string[]): string => {
  const { events, responses } = splitEvents(`${lines.join('\n')}\n`)
  const plain = [...responses.split('\n'), ...events]
    .filter((line) => !isNoise(line))
    .map((line) => VARIABLE.reduce((text, [pattern, name]) => text.replace(pattern, name), withSortedList(line)))
  return [...plain, ''].join('\n')
}
