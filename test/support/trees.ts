/** Reads the data tree directly from each server and compares the trees. */
import type { Client } from './client.js'
import { connect } from './client.js'
import type { Ensemble } from './ensemble.js'
import type { ServerProcess } from './server-process.js'

/** Each server writes this node locally, so it may differ between servers. */
const LOCAL = '/zookeeper/config'

/** Thousands of requests at once block this process for seconds, so the sessions of its other clients could expire. */
const SIBLINGS_AT_ONCE = 200

/** Maps each path to its serialized data and stat. */
export type Tree = ReadonlyMap<string, string>

export const treeOf = async (server: ServerProcess): Promise<Tree> => {
  const client = await connect(server.address)
  await client.settle()
  const tree = new Map<string, string>()
  await walk(client, '/', tree)
  await client.close()
  return tree
}

const walk = async (client: Client, path: string, tree: Map<string, string>): Promise<void> => {
  if (path === LOCAL) return
  const { data, stat } = await client.get(path)
  const names = stat.numChildren > 0 ? await client.children(path) : []
  tree.set(path, JSON.stringify({ data: data?.toString('base64') ?? null, ...stat }))
  const children = names.map((name) => (path === '/' ? `/${name}` : `${path}/${name}`))
  for (let at = 0; at < children.length; at += SIBLINGS_AT_ONCE)
    await Promise.all(children.slice(at, at + SIBLINGS_AT_ONCE).map((child) => walk(client, child, tree)))
}

/** Asserts that each running server accepts a write and that their trees converge. */
export const expectToServe = async (ensemble: Ensemble, name: string): Promise<void> => {
  await ensemble.waitUntilServing()
  for (const server of ensemble.running()) await (await connect(server.address)).create(`/${name}-${server.id}`)
  await ensemble.waitForSync()
  await expectEqualTrees(ensemble)
}

/** Asserts that all running servers have the same tree, and returns it. There must be no concurrent writes. */
export const expectEqualTrees = async (ensemble: Ensemble): Promise<Tree> => {
  const [first, ...others] = ensemble.running()
  if (first === undefined) throw new Error('no server is running')
  const tree = await treeOf(first)
  for (const other of others) {
    const found = differences(first, tree, other, await treeOf(other))
    if (found.length > 0) throw new Error(found.join('\n'))
  }
  return tree
}

const MAX_SHOWN = 5

const differences = (first: ServerProcess, tree: Tree, other: ServerProcess, otherTree: Tree): readonly string[] =>
  [...new Set([...tree.keys(), ...otherTree.keys()])]
    .filter((path) => tree.get(path) !== otherTree.get(path))
    .slice(0, MAX_SHOWN)
    .map(
      (path) =>
        `${path}: server ${first.id} has ${tree.get(path) ?? 'nothing'}, server ${other.id} has ${otherTree.get(path) ?? 'nothing'}`,
    )
