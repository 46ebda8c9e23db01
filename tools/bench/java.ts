/** Compiles Java programs with Debian's packages, for the benchmark and the tests. */
import { execFileSync } from 'node:child_process'

const jarOf = (name: string): string => `/usr/share/java/${name}.jar`

/** The class path of Apache Curator, without ZooKeeper's client. */
export const CURATOR_CLASS_PATH = ['curator-client', 'curator-framework', 'curator-recipes', 'guava']
  .map(jarOf)
  .join(':')

/** Eclipse's compiler needs no JDK. The options make a short run of the JVM faster. */
const COMPILER = [
  ...['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dfile.encoding=UTF-8'],
  ...['-cp', jarOf('eclipse-jdt-core'), 'org.eclipse.jdt.internal.compiler.batch.Main', '-11', '-nowarn', '-proc:none'],
]

/** Compiles Java source files into a directory. Throws if that fails. */
export const compileJava = (files: readonly string[], classPath: string, directory: string): void => {
  execFileSync('java', [...COMPILER, '-cp', classPath, '-d', directory, ...files], { stdio: 'pipe' })
}
