/** Tests that a draft gives the same result as individual updates and never mutates earlier versions of the tree. */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { OPEN } from '../../src/service/acl.js'
import { applyRecord, applyToDraft } from '../../src/service/apply.js'
import { draftOf, empty, finish } from '../../src/service/database.js'
import { itemsOf } from '../../src/service/snapshot.js'
import { ZERO_STAT } from '../../src/service/stat.js'
import * as Trees from '../../src/service/tree.js'
import { commands, rebuildDatabase, run, view } from './histories.js'
import type { Database, Draft } from '../../src/service/database.js'
import type { TransactionRecord } from '../../src/service/transaction.js'
import type { Command } from './histories.js'
import { value } from '../support/decoded.js'
import { cover } from '../support/cover.js'

/** Builds a database that shares no znode objects, so that an injected bug cannot corrupt other tests. */
const databaseOf = (history: readonly Command[]): Database => {
  const database = run(history).at(-1)?.after ?? empty
  return value(rebuildDatabase(itemsOf(database), database.lastProcessed))
}

const recordsOf = (history: readonly Command[]): readonly TransactionRecord[] =>
  run(history).map(({ entry }) => entry.transaction.record)

const context = { zxid: { epoch: 2, counter: 1 }, timeMs: 1_795_490_080_000, sessionId: 1n }

const applyAll = (draft: Draft, records: readonly TransactionRecord[]): Database => {
  for (const record of records) applyToDraft(draft, context, record)
  return finish(draft)
}

/** Returns whether an existing znode below the root has changed. A draft must copy such a znode. */
const hasChangedNode = (before: Database, after: Database): boolean =>
  [...Trees.subtree('', before.tree.root)]
    .slice(1)
    .some(([path, { stat }]) => !isDeepStrictEqual(Trees.find(after.tree, path)?.stat, stat))

/** Applies two consecutive drafts and asserts that neither changes an earlier version. */
const expectIsolatedDrafts = async (
  begin: (database: Database) => Draft,
  classify?: (situations: { readonly hasChangedNode: boolean }) => void,
): Promise<void> => {
  await fc.assert(
    fc.property(commands(30), commands(30), commands(30), (before, first, second) => {
      const versions = [databaseOf(before)]
      for (const records of [recordsOf(first), recordsOf(second)]) {
        const start = versions.at(-1) ?? empty
        const kept = versions.map(view)
        const expected = view(records.reduce((all, record) => applyRecord(all, context, record).database, start))
        const next = applyAll(begin(start), records)
        expect(view(next)).toEqual(expected)
        expect(versions.map(view)).toEqual(kept)
        classify?.({ hasChangedNode: hasChangedNode(start, next) })
        versions.push(next)
      }
    }),
    { numRuns: 25, endOnFailure: classify === undefined },
  )
}

const CONTENT: Trees.NodeContent = { data: null, acl: OPEN, stat: ZERO_STAT }

const treeOf = (paths: readonly string[]): Trees.Tree => {
  const draft = Trees.draftOf(Trees.ofRoot(CONTENT))
  for (const path of paths) Trees.insert(draft, path, CONTENT)
  return Trees.finish(draft)
}

const versionsOf = ({ root }: Trees.Tree): ReadonlyMap<string, number> =>
  new Map(Array.from(Trees.subtree('', root), ([path, { stat }]) => [path, stat.version]))

describe('a draft', () => {
  it('gives the same result as individual updates, and leaves earlier versions unchanged', async () => {
    await expectIsolatedDrafts(draftOf, cover({ hasChangedNode: 30 }))
  })

  it('fails the isolation check if an injected bug mutates shared znodes', async () => {
    const greedy = (database: Database): Draft => ({
      ...draftOf(database),
      tree: { ...Trees.draftOf(database.tree), generation: database.tree.root.generation },
    })
    await expect(expectIsolatedDrafts(greedy)).rejects.toThrow('Property failed')
  })

  it('of a parent with many children behaves like a Map, whichever version it starts from', {
    tags: 'gate',
  }, async () => {
    const classify = cover({ hasManyChildren: 40, hasFork: 40 })
    const change = fc.tuple(fc.constantFrom('insert', 'insert', 'update', 'remove'), fc.nat(600), fc.nat(9))
    const drafts = fc.array(fc.tuple(fc.nat(), fc.array(change, { maxLength: 200, size: 'max' })), { maxLength: 8 })
    await fc.assert(
      fc.property(fc.oneof(fc.nat(20), fc.nat(600)), drafts, (size, all) => {
        const first = treeOf(['/p', ...Array.from({ length: size }, (_, index) => `/p/${index}`)])
        const versions = [{ tree: first, model: versionsOf(first) }]
        for (const [index, changes] of all) {
          const base = versions[index % versions.length]
          const draft = Trees.draftOf(base?.tree ?? first)
          const model = new Map(base?.model)
          for (const [kind, name, version] of changes) {
            const path = `/p/${name}`
            const content = { ...CONTENT, stat: { ...ZERO_STAT, version } }
            if (kind === 'remove') expect(Trees.remove(draft, path) !== undefined).toBe(model.delete(path))
            if (kind === 'insert') expect(Trees.insert(draft, path, content)).toBe(!model.has(path))
            if (kind === 'update') Trees.update(draft, path, content)
            if (kind === (model.has(path) ? 'update' : 'insert')) model.set(path, version)
          }
          versions.push({ tree: Trees.finish(draft), model })
        }
        classify({
          hasManyChildren: versions.some(({ model }) => model.size > 100),
          hasFork: all.some(([index], latest) => index % (latest + 1) < latest),
        })
        for (const { tree, model } of versions)
          expect([...versionsOf(tree)].sort().join()).toBe([...model].sort().join())
      }),
      { numRuns: 60 },
    )
  })
})

describe('a znode', () => {
  it('keeps correct subtree totals after a snapshot reload and further updates', async () => {
    const classify = cover({ hasChangedNode: 30 })
    await fc.assert(
      fc.property(commands(30), commands(30), (before, then) => {
        const reloaded = databaseOf(before)
        const updated = applyAll(draftOf(reloaded), recordsOf(then))
        classify({ hasChangedNode: hasChangedNode(reloaded, updated) })
        for (const [path, top] of Trees.subtree('', updated.tree.root)) {
          const descendants = [...Trees.subtree(path, top)].slice(1)
          expect(top.descendantCount).toBe(descendants.length)
          expect(top.descendantBytes).toBe(descendants.reduce((sum, [, { data }]) => sum + Trees.lengthOf(data), 0))
        }
      }),
      { numRuns: 30 },
    )
  })

  it.each(['//', '//a', '///a', '/a//b', '/a/', '//a/b', '//c', 'a', 'xa/b'])('cannot be reached as %s', (path) => {
    const tree = treeOf(['/a', '/a/b'])
    const draft = Trees.draftOf(tree)
    expect(Trees.find(tree, path)).toBeUndefined()
    expect(Trees.insert(draft, path, CONTENT)).toBe(false)
    expect(Trees.remove(draft, path)).toBeUndefined()
    Trees.update(draft, path, { ...CONTENT, stat: { ...ZERO_STAT, version: 1 } })
    expect(versionsOf(draft)).toEqual(versionsOf(tree))
  })
})
