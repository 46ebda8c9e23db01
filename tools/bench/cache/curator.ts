/** Builds the program that holds a CuratorCache. */
import path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { checkout } from '../../../src/host/node/project.js'
import { readTextSync } from '../../../src/host/node/small-file.js'
import { compileJava, CURATOR_CLASS_PATH } from '../java.js'

const REMEDY = 'Run tools/scripts/install-zookeeper, and install libcurator-recipes-java and libeclipse-jdt-core-java'

/** Compiles CacheHolder.java into the directory, and returns its command. Throws if Curator is not installed. */
export const buildCuratorHolder = (directory: string): readonly string[] => {
  const file = path.join(checkout(), 'dist/zookeeper/classpath')
  const zooKeeper = readTextSync(file)
  if (isLeft(zooKeeper)) throw new Error(`cannot read ${file} (${zooKeeper.left.code}). ${REMEDY}`)
  const classPath = [directory, zooKeeper.right, CURATOR_CLASS_PATH].join(':')
  try {
    compileJava([path.join(checkout(), 'tools/bench/cache/CacheHolder.java')], classPath, directory)
  } catch (cause) {
    throw new Error(`cannot compile tools/bench/cache/CacheHolder.java with Curator. ${REMEDY}`, { cause })
  }
  return ['java', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error', '-cp', classPath, 'CacheHolder']
}
