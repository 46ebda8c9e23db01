/** Runs the shell interactively, for one command, or for a script on standard input. */
import type { Interface } from 'node:readline'
import { createInterface } from 'node:readline'
import { STANDARD_INPUT } from '../../../src/host/node/lines.js'
import { InputError } from '../../../src/host/small-file.js'
import { plainValue } from '../../../src/text/plain-text.js'
import { EXIT } from '../exit-code.js'
import { printText, reportUsageError } from '../output.js'
import { draw, lineEditorOutput } from '../terminal.js'
import { complete } from './complete.js'
import { historyFileName, MAX_HISTORY_LINES, openHistory } from './history-file.js'
import { linesUntil } from './input.js'
import { reportConnectError } from './open.js'
import { Shell, type ShellOptions } from './shell.js'
import type { Target } from './transfer.js'

export type ShellSettings = Target & Pick<ShellOptions, 'isJson' | 'listedHosts'>

/** Runs one command and returns its exit code. */
export const runOnce = (settings: ShellSettings, words: readonly string[], stop: AbortSignal): Promise<number> =>
  withShell(settings, stop, (shell) => shell.run(words, stop))

/**
 * Runs all commands on standard input, even after a failure, but none from an unreadable line on. Returns the exit code
 * of the first failure, or 0.
 */
export const runScript = (settings: ShellSettings, stop: AbortSignal): Promise<number> =>
  withShell(settings, stop, async (shell) => {
    let exitCode: number = EXIT.held
    const record = (code: number): void => {
      if (exitCode === EXIT.held) exitCode = code
    }
    try {
      for await (const line of linesUntil(stop, STANDARD_INPUT)) {
        record(await shell.runLine(line, stop))
        if (shell.hasQuit || stop.aborted) break
      }
    } catch (error) {
      if (!(error instanceof InputError)) throw error
      record(reportUsageError(`${error.message}. The script has stopped before this line`))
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
export const runInteractive = async ({ hosts, connection, ...settings }: ShellSettings): Promise<number> => {
  const terminal = new Terminal()
  const print = (text: string): void => terminal.writeAbove(`${text}\n`)
  const shell: Shell = new Shell({
    ...settings,
    hosts,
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
  terminal.showPrompt(editor, promptOf(shell))
  for await (const line of editor) {
    history.add(line)
    running = new AbortController()
    terminal.endPrompt()
    await shell.runLine(line, running.signal)
    running = undefined
    if (shell.hasQuit) break
    terminal.showPrompt(editor, promptOf(shell))
  }
  terminal.endPrompt()
  editor.close()
}

/** Starts line editing on the terminal, with history and tab completion. */
const openLineEditor = (shell: Shell, history: readonly string[]): Interface =>
  createInterface({
    input: process.stdin,
    output: lineEditorOutput(process.stdout),
    terminal: true,
    // A command that needs escapes would no longer be the same command.
    history: history.filter((line) => plainValue(line) === line),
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
  `[zk: ${plainValue(hosts)}(${(client?.state ?? 'closed').toUpperCase()}) ${count}] `

/** Prints asynchronous output without disturbing the line that the user is typing. */
class Terminal {
  /** The line editor while its prompt waits for input, and undefined while a command runs. */
  private editor: Interface | undefined

  showPrompt(editor: Interface, prompt: string): void {
    this.editor = editor
    editor.setPrompt(prompt)
    editor.prompt()
  }

  endPrompt(): void {
    this.editor = undefined
  }

  /** Redraws the input line with a new prompt. */
  updatePrompt(prompt: string): void {
    this.editor?.setPrompt(prompt)
    this.writeAbove('')
  }

  /** Erases the input line if the prompt is showing, writes the text, and draws that line again. */
  writeAbove(text: string): void {
    draw(process.stdout, this.editor === undefined ? [text] : [{ kind: 'EraseLine' }, text])
    const preservesCursor = true
    this.editor?.prompt(preservesCursor)
  }
}
