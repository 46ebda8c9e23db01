/** Dispatch of watch events to callbacks. */
import { expect, it } from 'vitest'
import type { WatchedEvent, Watcher, WatcherKind } from '../../src/client/watches.js'
import { WatchTable } from '../../src/client/watches.js'

const KINDS: readonly WatcherKind[] = ['data', 'exist', 'child', 'persistent', 'recursive']

/**
 * Fires an event twice and returns the names of the triggered watchers. One watcher of each kind is on `/a`. The
 * recursive watcher `above` is on the root.
 */
const triggeredBy = (type: WatchedEvent['type'], path: string): readonly string[] => {
  const names: string[] = []
  const watchers = new WatchTable<Watcher>()
  for (const kind of KINDS) watchers.add(kind, '/a', () => names.push(kind))
  watchers.add('recursive', '/', () => names.push('above'))
  for (let times = 0; times < 2; times++) {
    for (const watcher of watchers.take({ type, path })) watcher({ type, path })
    names.push('|')
  }
  return names
}

it.each([
  ['NodeCreated', '/a', 'data exist persistent recursive above | persistent recursive above |'],
  ['NodeDataChanged', '/a', 'data exist persistent recursive above | persistent recursive above |'],
  ['NodeDeleted', '/a', 'data exist child persistent recursive above | persistent recursive above |'],
  ['NodeChildrenChanged', '/a', 'child persistent | persistent |'],
  ['NodeDataChanged', '/a/b', 'recursive above | recursive above |'],
  ['NodeDataChanged', '/ab', 'above | above |'],
  ['SessionEnded', '/a', 'data exist child persistent recursive | |'],
] as const)('calls the matching watchers for %s at %s', (type, path, names) => {
  expect(triggeredBy(type, path).join(' ')).toBe(names)
})

it.each(['', 'a', 'relative/path'])('calls no watcher for the invalid path "%s" from a faulty server', (path) => {
  expect(triggeredBy('NodeDeleted', path)).toEqual(['|', '|'])
})

it('a watcher registered for several watch kinds is called once per event, and never after its removal', () => {
  const watchers = new WatchTable<Watcher>()
  const watcher = (): void => undefined
  for (const kind of KINDS) watchers.add(kind, '/a', watcher)
  expect(watchers.take({ type: 'NodeDeleted', path: '/a' })).toEqual([watcher])
  expect(watchers.has(['persistent'], '/a')).toBe(true)
  watchers.remove(KINDS, '/a')
  expect([watchers.take({ type: 'NodeDeleted', path: '/a' }), watchers.paths()]).toEqual([[], []])
})

it('finds and removes one watcher without the others of its path', () => {
  const watchers = new WatchTable<string>()
  for (const name of ['one', 'other']) watchers.add('data', '/a', name)
  expect(['one', 'one'].map((name) => watchers.remove(KINDS, '/a', name))).toEqual([['one'], []])
  expect(['one', 'other', undefined].map((name) => watchers.has(KINDS, '/a', name))).toEqual([false, true, true])
})
