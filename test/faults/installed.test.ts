/**
 * Runs the installed package as an unprivileged user, with a minimal environment, read-only code and a separate data
 * directory. Also checks the readiness notifications for systemd.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { fourLetter } from '../../src/client/shell/four-letter.js'
import { plaintext } from '../../src/transport/node/network.js'
import { freePorts } from '../support/ports.js'
import { install, pack } from '../support/packed.js'
import { until, untilTrue, within } from '../support/wait.js'

/** The unprivileged user that runs the server. Only root can switch users. */
const UNPRIVILEGED_USER = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {}

/** A stand-in for systemd that prints each notification. It uses Python because Node has no Unix datagram sockets. */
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
  let notifications = ''
  listener.stdout.on('data', (chunk: Buffer) => (notifications += chunk.toString()))
  await untilTrue('the notification socket is ready', () => notifications !== '')
  return () => notifications
}

it('starts from the installed package and notifies systemd of readiness and shutdown', async () => {
  const packed = pack()
  onTestFinished(() => rmSync(packed.folder, { recursive: true, force: true }))
  const zab = install(packed)
  const home = mkdtempSync(join(tmpdir(), 'zab-fresh-'))
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  mkdirSync(join(home, 'volume'))
  chmodSync(home, 0o755)
  if (UNPRIVILEGED_USER.uid !== undefined) chownSync(join(home, 'volume'), UNPRIVILEGED_USER.uid, UNPRIVILEGED_USER.gid)
  const notifications = await listen(join(home, 'notify'))
  const [port = 0, quorum = 0, election = 0] = await freePorts(3)
  const server = spawn(zab, ['server', '--from-env'], {
    ...UNPRIVILEGED_USER,
    cwd: '/',
    stdio: ['ignore', 'inherit', 'inherit'],
    env: {
      PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
      NOTIFY_SOCKET: join(home, 'notify'),
      ZOO_CONF_DIR: join(home, 'volume/conf'),
      ZOO_DATA_DIR: join(home, 'volume/data'),
      ZOO_DATA_LOG_DIR: join(home, 'volume/log'),
      ZOO_CFG_EXTRA: 'serverId=2',
      ZOO_SERVERS: `server.2=127.0.0.1:${quorum}:${election};127.0.0.1:${port}`,
      ZOO_ADMINSERVER_ENABLED: 'false',
    },
  })
  onTestFinished(() => void server.kill('SIGKILL'))
  const ended = once(server, 'exit')
  const response = await until('the server is serving', async () => {
    const result = await fourLetter({ host: '127.0.0.1', port }, 'srvr', 1000, plaintext.dial)
    return result._tag === 'Right' && result.right.includes('Mode:') ? result.right : undefined
  })
  expect(response).toContain('Mode: standalone')
  await untilTrue(
    'the readiness notification arrives',
    () => notifications().includes('READY=1') && /STATUS=[^=\d]*1/.test(notifications()),
  )
  if (UNPRIVILEGED_USER.uid !== undefined)
    expect(statSync(join(home, 'volume/data/myid')).uid).toBe(UNPRIVILEGED_USER.uid)
  expect(readdirSync(join(home, 'volume'))).toEqual(['conf', 'data', 'log'])
  server.kill('SIGTERM')
  expect(await within('the server to exit', ended)).toEqual([0, null])
  await untilTrue('the notification of the stop arrives', () => notifications().includes('STOPPING=1'))
})
