/** The histories that an ephemeral node can have. The end of a session deletes exactly the nodes that it still owns. */
import { anyone } from '../acl.js'
import type { Scenario, ScenarioStep } from '../scenario.js'
import { closeSession, connects, create, create2, exists, fails, failsAt, getChildren, mode } from '../scenario.js'
import { multi, ok, remove, scenario, second, setAcl, setData, text } from '../scenario.js'

const ephemeral = { flags: mode.ephemeral }
const sequential = { flags: mode.ephemeralSequential }

/** The steps of each history, for a path that it has to itself. Connection 2 has the session that ends. */
type History = (path: string) => readonly (readonly ScenarioStep[])[]

const owned = (path: string): readonly ScenarioStep[] => second(ok(create(path, ephemeral)))

export const HISTORIES: Readonly<Record<string, History>> = {
  'deletes a sequential ephemeral node': (path) => [second(ok(create(path, sequential)))],
  'deletes the ephemeral nodes of create2': (path) => [
    second(ok(create2(path, ephemeral)), ok(create2(path, sequential))),
  ],
  'deletes the ephemeral nodes of a multi': (path) => [
    second(ok(multi(create(path, ephemeral), create(path, sequential)))),
    ok(exists(path)),
  ],
  'deletes an ephemeral node that has new data': (path) => [owned(path), second(ok(setData(path, text('1'))))],
  'deletes an ephemeral node that has a new ACL': (path) => [owned(path), ok(setAcl(path, anyone('r')))],
  'deletes an ephemeral node that it created twice': (path) => [owned(path), second(ok(remove(path))), owned(path)],
  'deletes an ephemeral node that other requests failed to delete or create': (path) => [
    owned(path),
    fails('BADVERSION', remove(path, 1)),
    fails('NODEEXISTS', create(path, ephemeral)),
  ],
  'deletes an ephemeral node that a failed multi deleted': (path) => [
    owned(path),
    failsAt(['OK', remove(path)], ['NONODE', remove(path)]),
  ],
  "keeps another session's ephemeral node that it failed to create": (path) => [
    ok(create(path, ephemeral)),
    second(fails('NODEEXISTS', create(path, ephemeral))),
  ],
  "keeps another session's ephemeral node that it wrote": (path) => [
    ok(create(path, ephemeral)),
    second(ok(setData(path, text('1')))),
  ],
  "keeps another session's ephemeral node that replaced its own": (path) => [
    owned(path),
    ok(remove(path)),
    ok(create(path, ephemeral)),
  ],
  'keeps its persistent node that replaced its ephemeral node': (path) => [
    owned(path),
    second(ok(remove(path)), ok(create(path))),
  ],
  'keeps a node that replaced its ephemeral node in a multi': (path) => [
    owned(path),
    ok(multi(remove(path), create(path))),
  ],
  'keeps a node at the path of an ephemeral node of its failed multi': (path) => [
    second(failsAt(['OK', create(path, ephemeral)], ['NODEEXISTS', create(path)])),
    ok(create(path)),
  ],
}

export const ephemerals: readonly Scenario[] = Object.entries(HISTORIES).map(([name, history]) => {
  const read = exists(name.includes('sequential') ? '/a0000000000' : '/a')
  return scenario(
    `ephemeral: closing a session ${name}`,
    connects(2),
    ...history('/a'),
    closeSession(2),
    name.startsWith('keeps') ? ok(read) : fails('NONODE', read),
    ok(getChildren('')),
    ok(exists('')),
  )
})
