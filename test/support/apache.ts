/** The Apache ZooKeeper releases that tests compare with. */
import { readFileSync } from 'node:fs'

/** 3.9 is the reference, from `tools/scripts/install-zookeeper`. 3.8 is the package of Debian 12. */
export type Release = '3.9' | '3.8'

const parseRelease = (text = '3.9'): Release => {
  if (text === '3.9' || text === '3.8') return text
  throw new Error(`ZOOKEEPER_RELEASE must be 3.9 or 3.8, not "${text}"`)
}

/** The release under test, selected by the environment variable `ZOOKEEPER_RELEASE`. */
export const RELEASE = parseRelease(process.env['ZOOKEEPER_RELEASE'])

/** Returns the Java class path for the server and the client. Throws if the reference release is not installed. */
export const apacheClassPath = (release = RELEASE): string =>
  release === '3.9'
    ? readFileSync(new URL('../../dist/zookeeper/classpath', import.meta.url), 'utf8')
    : ['zookeeper', 'zookeeper-jute', 'slf4j-simple', 'servlet-api', 'netty-codec']
        .map((name) => `/usr/share/java/${name}.jar`)
        .join(':')

/** Options for small, short-lived programs, which do not benefit from the optimizing JIT compiler. */
export const JAVA_OPTIONS = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dfile.encoding=UTF-8']

/** Returns the arguments of `java` that start the shell, as `zkCli.sh` does. Append `-server` and an address. */
export const zkCliArguments = (release = RELEASE): readonly string[] => [
  ...JAVA_OPTIONS,
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=off',
  ...['-cp', apacheClassPath(release), 'org.apache.zookeeper.ZooKeeperMain'],
]

/** Matches the text of a watch event in the shell. Another thread prints it, even in the middle of a response. */
const ZKCLI_EVENT = /\n(?:WATCHER::|WatchedEvent .*)\n/g

/** Splits the output of zkCli.sh into its responses and the lines of its watch events. */
export const splitEvents = (output: string): { readonly responses: string; readonly events: readonly string[] } => ({
  responses: output.replace(ZKCLI_EVENT, ''),
  events: output.match(/^WatchedEvent .*/gm) ?? [],
})

/** Returns the command that starts a small server. Append the path of a `zoo.cfg`. */
export const apacheCommand = (release = RELEASE): readonly string[] => [
  'java',
  ...JAVA_OPTIONS,
  '-Dzookeeper.admin.enableServer=false',
  '-Dzookeeper.preAllocSize=64',
  ...['-cp', apacheClassPath(release), 'org.apache.zookeeper.server.quorum.QuorumPeerMain'],
]
