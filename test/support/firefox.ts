/**
 * Drives Debian's Firefox through WebDriver BiDi, in real time. Playwright cannot open a page in it, because it always
 * sends `emulation.setMediaFeaturesOverride`, which Firefox ESR 153 lacks.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import * as t from 'io-ts'
import { onTestFinished } from 'vitest'
import type { BrowserPage } from './browser.mjs'
import { temporaryDirectory } from './ensemble.js'
import { jsonOf } from './json.js'

export interface FirefoxPage extends Pick<BrowserPage, 'problems' | 'evaluate' | 'reload'> {
  /** Clicks the middle of the first element that matches. It must already be in view. */
  readonly click: (selector: string) => Promise<void>
}

/** Without DNS and a proxy, Firefox reaches none of its vendor's services. */
const PREFERENCES = 'user_pref("network.dns.disabled", true); user_pref("network.proxy.type", 0);'

/** A response, which has the `id` of its command, or an event. Only the fields that this file reads are listed. */
const Message = t.partial({
  id: t.number,
  message: t.string,
  params: t.partial({ text: t.string }),
  result: t.partial({
    context: t.string,
    result: t.partial({ value: t.string }),
    exceptionDetails: t.type({ text: t.string }),
  }),
})
type Message = t.TypeOf<typeof Message>

/** Opens the address in a new Firefox, which ends with the test. */
export const openInFirefox = async (url: string): Promise<FirefoxPage> => {
  const problems: string[] = []
  const send = await connect(await startFirefox(), (text) => problems.push(text))
  await send('session.new', { capabilities: {} })
  const { context } = await send('browsingContext.create', { type: 'tab' })
  await send('session.subscribe', { events: ['log.entryAdded'], contexts: [context] })
  await send('browsingContext.navigate', { context, url, wait: 'complete' })
  const evaluate = async (code: string): Promise<unknown> => {
    const expression = `Promise.resolve(${code}).then((value) => JSON.stringify(value ?? null))`
    const response = await send('script.evaluate', { expression, target: { context }, awaitPromise: true })
    if (response.exceptionDetails !== undefined) throw new Error(response.exceptionDetails.text)
    return jsonOf(t.unknown, response.result?.value ?? '')
  }
  const click = async (selector: string): Promise<void> => {
    const box = `document.querySelector(${JSON.stringify(selector)}).getBoundingClientRect()`
    const [x, y] = await Promise.all([`${box}.x + ${box}.width / 2`, `${box}.y + ${box}.height / 2`].map(evaluate))
    const actions = [
      { type: 'pointerMove', x, y },
      ...['pointerDown', 'pointerUp'].map((type) => ({ type, button: 0 })),
    ]
    await send('input.performActions', { context, actions: [{ type: 'pointer', id: 'mouse', actions }] })
  }
  return { problems, evaluate, click, reload: () => send('browsingContext.reload', { context, wait: 'complete' }) }
}

/** Starts Firefox with an empty profile, and returns the address of its WebSocket. */
const startFirefox = (): Promise<string> => {
  const profile = temporaryDirectory()
  writeFileSync(join(profile, 'user.js'), PREFERENCES)
  const firefox = spawn('firefox-esr', ['--headless', '--remote-debugging-port=0', '--profile', profile], {
    env: { ...process.env, HOME: profile },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  // Its child processes share the pipe, so this waits for them too.
  const closed = once(firefox, 'close')
  onTestFinished(async () => {
    firefox.kill('SIGKILL')
    await closed
  })
  return addressIn(firefox.stderr).finally(() => firefox.stderr.resume())
}

const addressIn = async (output: Readable): Promise<string> => {
  const lines: string[] = []
  for await (const line of createInterface(output)) {
    const [address] = /ws:\/\/\S+/.exec(line) ?? []
    if (address !== undefined) return `${address}/session`
    lines.push(line)
  }
  throw new Error(`Firefox has not started: ${lines.join('\n')}`)
}

/** Returns a function that sends a command, and resolves to its result. `log` gets the console and uncaught errors. */
const connect = async (address: string, log: (text: string) => void) => {
  const socket = new WebSocket(address)
  const waiting: ((response: Message) => void)[] = []
  socket.addEventListener('message', ({ data }) => {
    const message = jsonOf(Message, String(data))
    if (message.id === undefined) log(message.params?.text ?? '')
    else waiting[message.id]?.(message)
  })
  await once(socket, 'open')
  return async (method: string, params: object): Promise<NonNullable<Message['result']>> => {
    const { promise, resolve } = Promise.withResolvers<Message>()
    socket.send(JSON.stringify({ id: waiting.push(resolve) - 1, method, params }))
    const { result, message } = await promise
    if (result === undefined) throw new Error(`${method}: ${message ?? 'no result'}`)
    return result
  }
}
