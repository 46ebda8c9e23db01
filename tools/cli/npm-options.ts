/** Detects options that npm consumed. For example, `npm start --port 2500` passes only `2500` to the script. */
import type { Option } from 'commander'
import { packageManagerOf } from './invocation.js'

type Environment = Readonly<Record<string, string | undefined>>

/**
 * Returns an error message if npm consumed one of these options instead of passing it on. Such options appear as
 * `npm_config_*` environment variables.
 */
export const checkNpmOptions = (
  command: string,
  options: readonly Option[],
  environment: Environment,
): string | undefined => {
  const script = environment['npm_lifecycle_event']
  // npx and other package managers pass all options on. Their variables come from configuration files.
  if (script === undefined || script === 'npx' || (packageManagerOf(environment) ?? 'npm') !== 'npm') return undefined
  const consumed = options.flatMap(({ long }) => {
    // npm turns `--max-states` into `npm_config_max_states`.
    const name = `npm_config_${long?.slice(2).replaceAll('-', '_') ?? ''}`
    return (environment[name] ?? '') === '' ? [] : [long ?? '']
  })
  // Rebuild the user's npm command for the hint: `run zab -- COMMAND`, `start --` or `run SCRIPT --`.
  const npmArguments =
    script === 'zab' ? `run zab -- ${command}` : `${script === 'start' ? script : `run ${script}`} --`
  return consumed.length === 0
    ? undefined
    : `npm did not pass on ${[...new Set(consumed)].join(', ')}. Put options after --, as in npm ${npmArguments} ${consumed[0] ?? ''}`
}
