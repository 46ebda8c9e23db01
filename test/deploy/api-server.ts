/** Runs Kubernetes' API server and etcd on loopback. That is all that Helm needs. No controller starts any pod. */
import { spawn, spawnSync } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect } from 'vitest'
import { TOOLS } from '../groups/prerequisites.js'
import { sharedDirectory } from '../support/ensemble.js'
import { freePorts } from '../support/ports.js'
import { ROOT } from '../support/server-process.js'
import { untilTrue, WAIT_TIMEOUT_MS } from '../support/wait.js'

export interface Namespace {
  /** Runs a shell script in the repository root. Helm and kubectl work in this namespace. */
  readonly attempt: (script: string, input?: string) => { readonly status: number | null; readonly stderr: string }
  /** Runs a script that must succeed, and returns its output. */
  readonly run: (script: string, input?: string) => string
}

/** Starts the server for the enclosing file or `describe`. Returns a function that names a new namespace, without creating it. */
export const useApiServer = (): (() => Namespace & { readonly name: string }) => {
  const directory = sharedDirectory()
  const at = (name: string): string => join(directory, name)
  const token = randomUUID()
  const stops: (() => Promise<unknown>)[] = []
  let server = ''

  const start = (program: string, options: Readonly<Record<string, string | number>>): void => {
    const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`)
    const log = openSync(at(`${program}.log`), 'w')
    const command = ['--pdeathsig', 'KILL', join(TOOLS, 'bin', program), ...flags]
    const child = spawn('setpriv', command, { stdio: ['ignore', log, log] })
    const ended = once(child, 'close')
    stops.push(() => (child.kill('SIGKILL'), ended))
  }

  const newNamespace = () => {
    const name = randomUUID()
    const KUBECONFIG = at(name)
    const config = {
      clusters: [{ name, cluster: { server, 'insecure-skip-tls-verify': true } }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name, namespace: name } }],
      'current-context': name,
    }
    writeFileSync(KUBECONFIG, JSON.stringify(config), { mode: 0o600 })
    const env = { HOME: directory, KUBECONFIG, PATH: `${process.env['PATH']}:${join(TOOLS, 'bin')}` }
    const attempt = (script: string, input = '') =>
      spawnSync('bash', ['-eo', 'pipefail', '-c', script], { cwd: ROOT, env, input, encoding: 'utf8' })
    const run = (script: string, input?: string): string => {
      const { status, stdout, stderr } = attempt(script, input)
      expect(status, `${script}: ${stderr}`).toBe(0)
      return stdout
    }
    return { name, attempt, run }
  }

  beforeAll(async () => {
    const [port = 0, ...etcdPorts] = await freePorts(3)
    const [clients = '', peers = ''] = etcdPorts.map((each) => `http://127.0.0.1:${each}`)
    server = `https://127.0.0.1:${port}`
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    writeFileSync(at('accounts.key'), privateKey.export({ type: 'sec1', format: 'pem' }))
    writeFileSync(at('tokens'), `${token},admin,admin,system:masters\n`)
    start('etcd', {
      'data-dir': at('etcd'),
      'unsafe-no-fsync': 'true',
      'listen-client-urls': clients,
      'advertise-client-urls': clients,
      'listen-peer-urls': peers,
    })
    start('kube-apiserver', {
      'etcd-servers': clients,
      'cert-dir': at('certificates'),
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'secure-port': port,
      'endpoint-reconciler-type': 'none',
      'service-cluster-ip-range': '10.96.0.0/16',
      'token-auth-file': at('tokens'),
      'authorization-mode': 'RBAC',
      'service-account-issuer': server,
      'service-account-key-file': at('accounts.key'),
      'service-account-signing-key-file': at('accounts.key'),
    })
    const { attempt } = newNamespace()
    const isReady = (): boolean => attempt('kubectl get --raw /readyz || { sleep 1; false; }').status === 0
    await untilTrue('the API server is ready', isReady, 3 * WAIT_TIMEOUT_MS)
  })
  afterAll(() => Promise.all(stops.map((stop) => stop())))
  return newNamespace
}
