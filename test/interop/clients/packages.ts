/** Files of the Debian packages that the client programs use. */

export const ZOOKEEPER_JAR = '/usr/share/java/zookeeper.jar'
export const JUTE_JAR = '/usr/share/java/zookeeper-jute.jar'
export const LOG_JAR = '/usr/share/java/slf4j-simple.jar'
/** A compiler of Java that needs no JDK. The Java client brings it along, by way of Jetty and Tomcat. */
export const COMPILER_JAR = '/usr/share/java/eclipse-jdt-core.jar'
export const ZKCLI = '/usr/share/zookeeper/bin/zkCli.sh'
