/** Runs the shell interactively, for one command, or for a script on standard input. */
import type { Interface } from 'node:readline'
import { clearLine, createInterface, cursorTo } from 'node:readline'
import { STANDARD_INPUT } from '../../../oracle/runners/lines.js'
import type { ConnectOptions } from '../../../src/shell/node/client/index.js'
import { EXIT } from '../exit-code.js'
import { printText } from '../output.js'
import { complete } from './complete.js'
import { historyFileName, MAX_HISTORY_LINES, openHistory } from './history-file.js'
import { linesUntil } from './input.js'
import { reportConnectError } from './open.js'
import { Shell } from './shell.js'

export interface ShellSettings {
  readonly hosts: string
  readonly isJson: boolean
  readonly connection: Pick<ConnectOptions, 'credentials' | 'sessionTimeoutMs' | 'tls'>
}

/** Runs one command and returns its exit code. */
export const runOnce = (settings: ShellSettings, words: readonly string[], stop: AbortSignal): Promise<number> =>
  withShell(settings, stop, (shell) => shell.run(words, stop))

/**
 * Runs all commands on standard input, even after a failure. Returns the exit code of the first failed command, or 0.
 */
export const runScript = (settings: ShellSettings, stop: AbortSignal): Promise<number> =>
  withShell(settings, stop, async (shell) => {
    let exitCode: number = EXIT.held
    for await (const line of linesUntil(stop, STANDARD_INPUT)) {
      const code = await shell.runLine(line, stop)
      if (exitCode === EXIT.held) exitCode = code
      if (shell.hasQuit || stop.aborted) break
    }
    // An interrupted script has failed, even if every command so far succeeded.
    return stop.aborted && exitCode === EXIT.held ? EXIT.violated : exitCode
  })

/** Connects a non-interactive shell, passes it to `use`, and closes it. Returns the exit code. */
const withShell = async (
  settings: ShellSettings,
  stop: AbortSignal,
  use: (shell: Shell) => Promise<number>,
): Promise<number> => {
  const shell = new Shell({
    ...settings,
    print: (text) => printText(`${text}\n`),
    note: (text) => printText(`${text}\n`, process.stderr),
  })
  try {
    await shell.connect(stop)
  } catch (error) {
    return reportConnectError(error)
  }
  const exitCode = await use(shell)
  await shell.close()
  return exitCode
}

/**
 * Runs the interactive shell and returns its exit code. Ctrl-C cancels the current command or line, and Ctrl-D exits.
 */
export const runInteractive = async ({ hosts, isJson, connection }: ShellSettings): Promise<number> => {
  const terminal = new Terminal()
  const print = (text: string): void => terminal.print(text)
  const shell: Shell = new Shell({
    hosts,
    isJson,
    connection: { ...connection, onStateChange: () => terminal.updatePrompt(promptOf(shell)) },
    print,
    note: print,
  })
  const history = openHistory(historyFileName())
  try {
    await connectUnlessInterrupted(shell)
  } catch (error) {
    return reportConnectError(error)
  }
  print(`Welcome to ZooKeeper at ${shell.client?.server ?? hosts}! Type help to list commands. Press Ctrl-D to exit.`)
  await runCommands(shell, terminal, history)
  // Ctrl-D leaves the cursor on the prompt line.
  if (!shell.hasQuit) process.stdout.write('\n')
  await shell.close()
  return EXIT.held
}

/** Connects the shell. Ctrl-C cancels the attempt. */
const connectUnlessInterrupted = async (shell: Shell): Promise<void> => {
  const connecting = new AbortController()
  const cancel = (): void => connecting.abort()
  process.once('SIGINT', cancel)
  await shell.connect(connecting.signal)
  process.removeListener('SIGINT', cancel)
}

/** Prompts for commands and runs them, until `quit` or Ctrl-D. Ctrl-C cancels the running command or the typed text. */
const runCommands = async (
  shell: Shell,
  terminal: Terminal,
  history: ReturnType<typeof openHistory>,
): Promise<void> => {
  const editor = openLineEditor(shell, history.lines)
  let running: AbortController | undefined
  editor.on('SIGINT', () => (running === undefined ? discardTypedText(editor) : running.abort()))
  terminal.attach(editor, promptOf(shell))
  for await (const line of editor) {
    history.add(line)
    running = new AbortController()
    terminal.isIdle = false
    await shell.runLine(line, running.signal)
    running = undefined
    if (shell.hasQuit) break
    terminal.showPrompt(promptOf(shell))
  }
  terminal.detach()
  editor.close()
}

/** Starts line editing on the terminal, with history and tab completion. */
const openLineEditor = (shell: Shell, history: readonly string[]): Interface =>
  createInterface({
    input: process.stdin,
    output: process.stdout,
    terminal: true,
    history: [...history],
    historySize: MAX_HISTORY_LINES,
    removeHistoryDuplicates: true,
    completer: (line: string, done: (error: null, completion: [string[], string]) => void) => {
      void complete(shell.client, line).then(([options, part]) => done(null, [[...options], part]))
    },
  })

/** Echoes Ctrl-C and clears the input. Ctrl-E moves to the end of the line, and Ctrl-U deletes back to its start. */
const discardTypedText = (editor: Interface): void => {
  process.stdout.write('^C\n')
  editor.write(null, { ctrl: true, name: 'e' })
  editor.write(null, { ctrl: true, name: 'u' })
}

/** Returns a zkCli.sh prompt with the hosts, the connection state and the number of the next command. */
const promptOf = ({ hosts, client, count }: Shell): string =>
  `[zk: ${hosts}(${(client?.state ?? 'closed').toUpperCase()}) ${count}] `

/** Prints asynchronous output without disturbing the line that the user is typing. */
class Terminal {
  /** True while the prompt waits for input. */
  isIdle = false
  private lines: Interface | undefined

  attach(lines: Interface, prompt: string): void {
    this.lines = lines
    this.showPrompt(prompt)
  }

  showPrompt(prompt: string): void {
    this.isIdle = true
    this.lines?.setPrompt(prompt)
    this.lines?.prompt()
  }

  /** Redraws the input line with a new prompt. */
  updatePrompt(prompt: string): void {
    this.lines?.setPrompt(prompt)
    this.redraw()
  }

  /** Prints text above the input line. */
  print(text: string): void {
    this.clear()
    process.stdout.write(`${text}\n`)
    this.redraw()
  }

  detach(): void {
    this.lines = undefined
  }

  /** Erases the input line if the prompt is showing. */
  private clear(): void {
    if (!this.isIdle || this.lines === undefined) return
    cursorTo(process.stdout, 0)
    clearLine(process.stdout, 0)
  }

  /** Draws the prompt and the typed text again, unless a command is running. */
  private redraw(): void {
    if (!this.isIdle || this.lines === undefined) return
    this.clear()
    const preservesCursor = true
    this.lines.prompt(preservesCursor)
  }
}
