/**
 * Detects import cycles between sibling folders, including indirect and type-only imports. A folder includes its
 * subfolders. Files directly in the parent folder are exempt, because they are entry points or shared code.
 */

/** Returns the two sibling folders that an import connects, or undefined if there are none. */
const edgeOf = (from, to) => {
  const [a, b] = [from, to].map((file) => file.split('/').slice(0, -1))
  let depth = 0
  while (depth < Math.min(a.length, b.length) && a[depth] === b[depth]) depth += 1
  if (depth === a.length || depth === b.length) return undefined
  return [a, b].map((folders) => folders.slice(0, depth + 1).join('/'))
}

/** Returns each cycle as its folders, in order, with one example import per edge. */
export const findFolderCycles = (modules) => {
  const edges = new Map()
  for (const { source, dependencies } of modules)
    for (const { resolved } of dependencies) {
      const edge = resolved.includes('node_modules') || !resolved.includes('/') ? undefined : edgeOf(source, resolved)
      if (edge === undefined) continue
      const [from, to] = edge
      edges.getOrInsert(from, new Map()).getOrInsert(to, `${source} → ${resolved}`)
    }
  return [...edges.keys()].sort().flatMap((folder) => {
    const route = shortestCycle(edges, folder)
    // Report each cycle once, starting from the folder that sorts first.
    return route === undefined || route.some((other) => other < folder) ? [] : [describeCycle(edges, route)]
  })
}

/** Returns the shortest cycle through the folder, or undefined if there is none. */
const shortestCycle = (edges, folder) => {
  const before = new Map()
  const queue = [folder]
  for (const at of queue)
    for (const next of edges.get(at)?.keys() ?? []) {
      if (next === folder) {
        const route = [at]
        while (route[0] !== folder) route.unshift(before.get(route[0]))
        return route
      }
      if (before.has(next)) continue
      before.set(next, at)
      queue.push(next)
    }
  return undefined
}

const describeCycle = (edges, route) => ({
  members: [...route, route[0]],
  imports: route.map((from, index) => edges.get(from).get(route[(index + 1) % route.length])),
})
