/** Lets a test interrupt a Node program at a defined point, without waiting for output. */

/**
 * Returns an option for Node or NODE_OPTIONS. With it, a process sends itself the signal as soon as it installs a
 * handler for that signal.
 */
export const signalWhenHandled = (signal: NodeJS.Signals): string => {
  const source = `
    process.on('newListener', (name) => {
      if (name === '${signal}') setImmediate(() => process.kill(process.pid, name))
    })`
  return `--import=data:text/javascript;base64,${Buffer.from(source).toString('base64')}`
}
