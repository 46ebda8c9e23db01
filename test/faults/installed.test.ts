/**
 * The published file alone, on a host that has nothing but Node: no environment, another user, code that this user cannot
 * change, data elsewhere. systemd, or whoever listens in its place, hears when the server is ready.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { fourLetter } from '../../cli/four-letter.js'
import { freePorts } from '../support/ports.js'
import { install, pack } from '../support/packed.js'
import { until, untilTrue, within } from '../support/wait.js'

/** `nobody`; only root can become somebody else. */
const STRANGER = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {}

/** Prints the datagrams that come to a socket: all that Node lacks to stand in for systemd. */
const LISTENER = `
import os, socket, sys
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind(sys.argv[1])
os.chmod(sys.argv[1], 0o777)
print('listening', flush=True)
while True: print(listener.recv(4096).decode(), flush=True)
`

const listen = async (socket: string): Promise<() => string> => {
  const listener = spawn('/usr/bin/python3', ['-c', LISTENER, socket], { stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void listener.kill('SIGKILL'))
  let heard = ''
  listener.stdout.on('data', (chunk: Buffer) => (heard += chunk.toString()))
  await untilTrue('the listener listens', () => heard !== '')
  return () => heard
}

it('starts, serves, tells systemd so, and stops', async () => {
  const packed = pack()
  onTestFinished(() => rmSync(packed.folder, { recursive: true, force: true }))
  const zab = install(packed)
  const home = mkdtempSync(join(tmpdir(), 'zab-fresh-'))
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  mkdirSync(join(home, 'volume'))
  chmodSync(home, 0o755)
  if (STRANGER.uid !== undefined) chownSync(join(home, 'volume'), STRANGER.uid, STRANGER.gid)
  const heard = await listen(join(home, 'notify'))
  const [port = 0, quorum = 0, election = 0] = await freePorts(3)
  const server = spawn(zab, ['container'], {
    ...STRANGER,
    cwd: '/',
    stdio: ['ignore', 'inherit', 'inherit'],
    env: {
      PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
      NOTIFY_SOCKET: join(home, 'notify'),
      ZOO_CONF_DIR: join(home, 'volume/conf'),
      ZOO_DATA_DIR: join(home, 'volume/data'),
      ZOO_DATA_LOG_DIR: join(home, 'volume/log'),
      ZOO_SERVERS: `server.1=127.0.0.1:${quorum}:${election};127.0.0.1:${port}`,
      ZOO_ADMINSERVER_ENABLED: 'false',
    },
  })
  onTestFinished(() => void server.kill('SIGKILL'))
  const ended = once(server, 'exit')
  const answer = await until('it serves', async () => {
    const said = await fourLetter({ host: '127.0.0.1', port }, 'srvr', 1000)
    return said._tag === 'Right' && said.right.includes('Mode:') ? said.right : undefined
  })
  expect(answer).toContain('Mode: standalone')
  await untilTrue('systemd knows', () => heard().includes('READY=1') && /STATUS=[^=\d]*1/.test(heard()))
  if (STRANGER.uid !== undefined) expect(statSync(join(home, 'volume/data/myid')).uid).toBe(STRANGER.uid)
  expect(readdirSync(join(home, 'volume'))).toEqual(['conf', 'data', 'log'])
  server.kill('SIGTERM')
  expect(await within('its end', ended)).toEqual([0, null])
  expect(heard()).toContain('STOPPING=1')
})
