/** Runs the shell scripts beside zoo.cfg in which users of Apache ZooKeeper set Java options. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import path from 'node:path'
import { type Either, left, right } from 'fp-ts/lib/Either.js'
import { CLIENT_VARIABLE, JAVA_VARIABLES, type Variables } from '../../src/configuration/java-options.js'
import { limits } from '../../src/configuration/limits.js'
import type { ConfigurationError } from '../../src/text/configuration-error.js'
import type { User } from './image-user.js'

/** Returns the scripts of a configuration directory, in the order in which zkServer.sh runs them. */
export const environmentScriptsIn = (directory: string): readonly string[] =>
  ['zookeeper-env.sh', 'java.env'].map((name) => path.resolve(directory, name)).filter(existsSync)

const NAMES = [...JAVA_VARIABLES, CLIENT_VARIABLE]

/**
 * Bash would continue after a script that is unreadable or malformed, so `bash -n` checks it first. Its message quotes
 * the line, which may contain a password.
 */
const PRINT_VARIABLES = `
for script; do bash -n "$script" 2>/dev/null || exit; . "$script" >&2; done
printf '%s\\0' ${NAMES.map((name) => `"\${${name}-}"`).join(' ')}`

/** Returns the Java variables as the scripts leave them. They run as `user`, which root must name. */
export const runEnvironmentScripts = (
  directory: string,
  variables: Variables,
  user?: User,
): Either<readonly ConfigurationError[], Variables> => {
  const scripts = environmentScriptsIn(directory)
  if (scripts.length === 0) return right({})
  const { error, stdout } = spawnSync('bash', ['-c', PRINT_VARIABLES, 'bash', ...scripts], {
    ...user,
    env: { ...variables, ZOOCFGDIR: directory },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: limits.timeoutMs,
  })
  const values = error === undefined ? stdout.split('\0') : []
  if (values.length > NAMES.length) return right(Object.fromEntries(NAMES.map((name, index) => [name, values[index]])))
  const reason = `${error?.message ?? 'the script did not run to its end'}, so its settings are unknown`
  const remedy = 'check its permissions and its syntax (bash -n), or move its settings to zoo.cfg and remove it'
  return left([{ kind: 'Malformed', file: scripts.join(', '), line: 0, key: 'script', reason, remedy }])
}
