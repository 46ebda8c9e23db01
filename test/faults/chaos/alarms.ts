/** Lines in a server's own log that no fault outside it excuses. */

const ALARMING =
  /uncaught|unhandled|TypeError|RangeError|ReferenceError|^\s+at .*\.js:\d+|\[(?:data|snapshot)\.differs\]| ERROR | FATAL /i

/** `log`: all that a server has logged. */
export const alarmsIn = (log: string): readonly string[] => log.split('\n').filter((line) => ALARMING.test(line))
