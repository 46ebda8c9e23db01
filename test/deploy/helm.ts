/** Runs Helm, and checks rendered objects against the Kubernetes types. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TOOLS } from '../groups/prerequisites.js'
import { ROOT } from '../support/server-process.js'

const HELM = join(TOOLS, 'bin/helm')

/** Runs Helm in the repository root and returns its exit code and output. */
export const helm = (...args: readonly string[]) => {
  const { status, stdout, stderr } = spawnSync(HELM, args, { cwd: ROOT, encoding: 'utf8' })
  return { status, stdout, stderr }
}

/** Maps each API version and kind to its module in kubernetes-types. */
const TYPES: Readonly<Record<string, string>> = {
  'v1 Secret': 'core/v1',
  'v1 Service': 'core/v1',
  'v1 ServiceAccount': 'core/v1',
  'apps/v1 StatefulSet': 'apps/v1',
  'policy/v1 PodDisruptionBudget': 'policy/v1',
  'networking.k8s.io/v1 NetworkPolicy': 'networking/v1',
}

/** Type-checks the objects and returns the compiler errors for missing, unknown and mistyped fields. */
export const typeErrors = (objects: readonly { readonly apiVersion: string; readonly kind: string }[]): string => {
  const folder = mkdtempSync(join(ROOT, 'dist/manifests-'))
  try {
    const lines = objects.map((object, index) => {
      const from = TYPES[`${object.apiVersion} ${object.kind}`]
      if (from === undefined) throw new Error(`TYPES has no entry for ${object.apiVersion} ${object.kind}`)
      return `export const object${index}: import('kubernetes-types/${from}').${object.kind} = ${JSON.stringify(object)}`
    })
    writeFileSync(join(folder, 'objects.ts'), lines.join('\n'))
    const compilerOptions = { strict: true, noEmit: true, module: 'preserve', types: [] }
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['objects.ts'] }))
    const tsc = join(ROOT, 'node_modules/@typescript/native/bin/tsc')
    return spawnSync(process.execPath, [tsc, '-p', folder], { encoding: 'utf8' }).stdout
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
