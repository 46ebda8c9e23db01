/** Plans the servers of `zab start`. The benchmark and `zab init --insecure-loopback` use the same configuration. */
import path from 'node:path'
import { GENERATED_TIMING } from '../../src/configuration/generated.js'
import { PROMETHEUS } from '../../src/configuration/keys.js'
import type { ServerLocation, ServerPlan, ZooCfgValues } from '../../src/launcher/plan.js'
import type { ServerSpec } from '../../src/operator/folders/server-specs.js'
import { planServer } from '../../src/launcher/plan.js'
import { advertisedEnsembleOf } from '../../src/operator/folders/server-specs.js'

export const DEFAULT_CLIENT_PORT = 2181

const HEADER = '# `zab start` overwrites this file on every start. To run only this server: zab server <this file>\n'

/** Plans servers without TLS, each with its own folder in `parent`. `settings` override the defaults. */
export const planEnsemble = (
  specs: readonly ServerSpec[],
  parent: string,
  settings: ZooCfgValues = {},
): readonly ServerPlan[] =>
  specs.map((spec) => {
    const { id, host, client } = spec
    const directory = path.join(parent, `server.${id}`)
    const location = { id, directory, dataDirectory: directory, client: { host, port: client } }
    return { ...location, zooCfg: HEADER + planLocalServer(spec, specs, location, settings).zooCfg }
  })

/** Plans one of the servers in `specs` without TLS. `settings` override the defaults. */
export const planLocalServer = (
  { admin, metrics }: ServerSpec,
  specs: readonly ServerSpec[],
  location: ServerLocation,
  settings: ZooCfgValues,
): ServerPlan =>
  planServer(location, advertisedEnsembleOf(specs), {
    'admin.enableServer': admin !== undefined,
    'admin.serverAddress': '127.0.0.1',
    'admin.serverPort': admin,
    'metricsProvider.className': metrics === undefined ? undefined : PROMETHEUS,
    'metricsProvider.httpHost': '127.0.0.1',
    'metricsProvider.httpPort': metrics,
    ...GENERATED_TIMING,
    standaloneEnabled: specs.length === 1,
    ...settings,
  })
