/** Builds the TypeDoc reference for every entry point that the package exports. */
import { join } from 'node:path'
import { Application, JSX } from 'typedoc'
import manifest from '../../../package.json'
import { ROOT } from './files.js'

/** TypeDoc reads sources, because a declaration file presents an arrow function as a variable. */
const sourceOf = (types: string): string => join(ROOT, types.replace('dist/bundle/types/', '').replace('.d.ts', '.ts'))

/** Writes the API reference to `outDir`, with a link back to the site at `base`. Rejects if TypeDoc fails. */
export const buildApi = async (outDir: string, base: string): Promise<void> => {
  const importNames = new Map(
    Object.entries(manifest.exports).flatMap(([name, target]) =>
      typeof target === 'string' ? [] : [[sourceOf(target.types), join(manifest.name, name)] as const],
    ),
  )
  const app = await Application.bootstrap({
    name: 'Zab API',
    entryPoints: [...importNames.keys()],
    tsconfig: join(ROOT, '.ci/tsconfig.build.json'),
    sortEntryPoints: false,
    skipErrorChecking: true,
    readme: 'none',
    disableSources: true,
    navigationLinks: { Documentation: base },
  })
  app.renderer.hooks.on('head.end', () => JSX.createElement('link', { rel: 'icon', href: 'data:,' }))
  // Load only the entry points and their imports. The build has already checked their types.
  app.options.setCompilerOptions([...importNames.keys()], app.options.getCompilerOptions(app.logger), [])
  const project = await app.convert()
  if (project === undefined) throw new Error('TypeDoc could not read the entry points.')
  for (const module of project.children ?? [])
    module.name = importNames.get(join(ROOT, module.name, 'index.ts')) ?? module.name
  await app.generateDocs(project, outDir)
  if (app.logger.hasErrors()) throw new Error('TypeDoc could not write the API reference.')
}
