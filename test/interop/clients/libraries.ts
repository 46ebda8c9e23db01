/** Compiles and starts test programs that use the unmodified client libraries. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compileJava, CURATOR_CLASS_PATH } from '../../../tools/bench/java.js'
import { apacheClassPath, JAVA_OPTIONS, zkCliArguments } from '../../support/apache.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { JAAS_FILE } from './ensemble.js'
import { NATIVE_PACKAGES } from './native-client.js'
import type { Program } from './program.js'

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))

/** Compiles a Java source file that uses Curator, and returns the command that runs it. Call it inside a test. */
export const curatorProgram = (file: string): readonly string[] => {
  const directory = temporaryDirectory()
  const classPath = [directory, apacheClassPath(), CURATOR_CLASS_PATH].join(':')
  compileJava([file], classPath, directory)
  const options = [...JAVA_OPTIONS, '-Dorg.slf4j.simpleLogger.defaultLogLevel=error']
  return ['java', ...options, '-cp', classPath, basename(file, '.java')]
}

/** Compiles all programs into a directory. */
export const compile = (directory: string): void => {
  const sources = readdirSync(here('java')).filter((name) => name.endsWith('.java'))
  const files = sources.map((name) => here(`java/${name}`))
  compileJava(files, apacheClassPath(), directory)
  const warnings = ['-std=gnu11', '-Wall', '-Wextra', '-Werror']
  const output = join(directory, 'client')
  execFileSync('gcc', [...warnings, '-DTHREADED', '-o', output, here('c/client.c'), '-lzookeeper_mt'])
}

/** Runs a main class from java/. SASL is disabled unless the program enables it. */
export const java =
  (main: string) =>
  (directory: string, connectString: string): Program => ({
    command: 'java',
    args: [
      ...JAVA_OPTIONS,
      '-Dzookeeper.sasl.client=false',
      // In FIPS mode, which is the default, ZooKeeper 3.9.6 refuses DIGEST-MD5.
      '-Dzookeeper.fips-mode=false',
      `-Djava.security.auth.login.config=${JAAS_FILE}`,
      '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
      ...['-cp', `${directory}:${apacheClassPath()}`, main, connectString],
    ],
  })

export const c = (directory: string, connectString: string): Program => ({
  command: join(directory, 'client'),
  args: [connectString],
})

export const nativeNode = (_directory: string, connectString: string): Program => ({
  command: process.execPath,
  args: [here('npm/client.mjs'), NATIVE_PACKAGES, connectString],
})

/** zkCli.sh prints errors to stderr, so both streams are merged into the transcript. */
export const zkCli = (_directory: string, connectString: string): Program => ({
  command: 'bash',
  args: ['-c', 'exec "$0" "$@" 2>&1', 'java', ...zkCliArguments(), '-server', connectString],
  input: readFileSync(here('zkcli-commands.txt'), 'utf8').trimEnd().split('\n'),
})
