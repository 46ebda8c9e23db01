/** Builds and validates the TypeDoc reference for the entry points that the package exports. */
import { join } from 'node:path'
import type { ProjectReflection, Reflection, TypeDocOptions } from 'typedoc'
import { Application, JSX, ReflectionKind } from 'typedoc'
import manifest from '../../../package.json'
import { ROOT } from './files.js'

/** TypeDoc reads sources, because a declaration file presents an arrow function as a variable. */
const sourceOf = (types: string): string => join(ROOT, types.replace('dist/bundle/types/', '').replace('.d.ts', '.ts'))

const ENTRY_POINTS = Object.values(manifest.exports).flatMap((target) =>
  typeof target === 'string' ? [] : [sourceOf(target.types)],
)

/**
 * The names that public types mention, but that no user needs: the inner state of the core, and a table from which
 * a union is derived. Any other such type must be exported, or have the tag `@inline`.
 */
const OPAQUE = [
  ...['Stopped', 'Looking', 'Learning', 'Leading', 'Incomplete', 'FailedLeaders', 'Completion', 'Premises'],
  'clauseIds',
]

const OPTIONS: TypeDocOptions = {
  name: 'Zab API',
  tsconfig: join(ROOT, 'tools/build/tsconfig.build.json'),
  sortEntryPoints: false,
  skipErrorChecking: true,
  readme: 'none',
  disableSources: true,
  intentionallyNotExported: OPAQUE,
  requiredToBeDocumented: [
    ...(['Module', 'Namespace', 'Variable', 'Function', 'TypeAlias', 'Interface', 'Class'] as const),
    ...(['Constructor', 'Method', 'Property', 'Accessor'] as const),
  ],
}

/** Reads the sources of the entry points. Rejects if TypeDoc fails. */
const read = async (entryPoints: string[], options: TypeDocOptions = {}) => {
  const app = await Application.bootstrap({ ...OPTIONS, ...options, entryPoints })
  // Load only the entry points and their imports. The build has already checked their types.
  app.options.setCompilerOptions(entryPoints, app.options.getCompilerOptions(app.logger), [])
  const project = await app.convert()
  if (project === undefined) throw new Error('TypeDoc could not read the entry points.')
  return { app, project }
}

/** Writes the API reference to `outDir`, with a link back to the site at `base`. Rejects if TypeDoc fails. */
export const buildApi = async (outDir: string, base: string): Promise<void> => {
  const { app, project } = await read(ENTRY_POINTS, { navigationLinks: { Documentation: base } })
  app.renderer.hooks.on('head.end', () => JSX.createElement('link', { rel: 'icon', href: 'data:,' }))
  await app.generateDocs(project, outDir)
  if (app.logger.hasErrors()) throw new Error('TypeDoc could not write the API reference.')
}

/**
 * Prints each undocumented export or member, each public type that is not exported, and each broken link or example.
 * Returns true if TypeDoc has no such warning. A test adds a faulty module as `extraEntryPoints`.
 */
export const validateApi = async (extraEntryPoints: readonly string[]): Promise<boolean> => {
  const { app, project } = await read([...ENTRY_POINTS, ...extraEntryPoints])
  app.validate(project)
  // TypeDoc cannot exempt some properties from `notDocumented`, so that check runs on a project without them.
  removeExemptProperties(project)
  app.options.setValue('validation', false)
  app.options.setValue('validation', { notDocumented: true })
  app.validate(project)
  return !app.logger.hasErrors() && !app.logger.hasWarnings()
}

const removeExemptProperties = (project: ProjectReflection): void => {
  for (const each of project.getReflectionsByKind(ReflectionKind.Property))
    if (isExempt(each)) project.removeReflection(each)
}

/** The tag of a union needs no comment. Nor does a field of an anonymous type, which the enclosing comment covers. */
const isExempt = ({ name, parent }: Reflection): boolean =>
  name === 'kind' || parent?.kindOf(ReflectionKind.TypeLiteral) === true
