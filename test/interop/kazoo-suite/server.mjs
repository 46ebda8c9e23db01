/**
 * Starts a zab server from a Java command line: `server.mjs -Dname=value … zoo.cfg`. The relevant system properties are
 * appended to zoo.cfg.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const MAIN = new URL('../../../dist/bundle/main.js', import.meta.url)
const JAAS_FILE = 'java.security.auth.login.config'

const isForServer = ([key]) =>
  key === 'readonlymode.enabled' ||
  (key.startsWith('zookeeper.') && !/^zookeeper\.(?:log\.|root\.logger)/.test(key)) ||
  key === JAAS_FILE

/** Parses `-Dname=value`. */
const propertyOf = (arg) => {
  const [key, ...value] = arg.slice('-D'.length).split('=')
  return [key, value.join('=')]
}

const args = process.argv.slice(2)
const file = args.at(-1)
const properties = args.filter((arg) => arg.startsWith('-D')).map(propertyOf)
const wanted = properties.filter(isForServer).map((property) => property.join('='))
const lines = [...readFileSync(file, 'utf8').split('\n'), ...wanted]
writeFileSync(file, lines.join('\n'))

process.argv = [process.execPath, fileURLToPath(MAIN), 'server', file]
await import(MAIN)
