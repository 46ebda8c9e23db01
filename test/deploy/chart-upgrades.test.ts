/**
 * Runs the real Helm against a real API server, and follows the procedures of docs/containers.md. The test plays the
 * StatefulSet's controller, with real servers on loopback. `.ci/kubernetes` repeats the main paths in a whole cluster.
 * @module-tag full
 */
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { connect } from '../../src/client/node/index.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { jsonOf } from '../support/json.js'
import { previousRelease } from '../support/older-builds.js'
import { samplesIn } from '../support/samples.js'
import { runZab } from '../support/zab-process.js'
import { useApiServer } from './api-server.js'
import { makePods, statefulSet } from './pods.js'

const newNamespace = useApiServer()

const CHART = 'deploy/helm/zab'
const UPGRADE = `helm upgrade zab ${CHART}`
const oldChart = (): string => join(previousRelease(), CHART)
const moveTo = (stage: string): string => `${UPGRADE} --reuse-values --set peerSecurity=${stage}`

/** Returns the first block of commands on the page that contains the text. */
const blockWith = (text: string): string =>
  samplesIn('docs/containers.md', 'text').find(({ code }) => code.includes(text))?.code ?? expect.unreachable(text)

/** Installs a chart as the release `zab`, in a namespace that does not exist yet. */
const install = (chart: string, options = '') => {
  const namespace = newNamespace()
  const { attempt, run } = namespace
  run(`helm install zab ${chart} --create-namespace ${options}`)
  const template = () => jsonOf(statefulSet, run('kubectl get statefulset zab --output json'))
  const peersPem = (): string =>
    atob(run("kubectl get secret zab-peers --ignore-not-found --output 'jsonpath={.data.peers\\.pem}'"))

  /** Replaces the pod's object with one from the current template. */
  const recordPod = (ordinal: number): void => {
    const { metadata, spec } = template().spec.template
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata, name: `zab-${ordinal}` },
      spec: { ...spec, volumes: [...spec.volumes, { name: 'data', emptyDir: {} }] },
    }
    run('kubectl replace --force -f -', JSON.stringify(pod))
  }

  /** The command must fail with this text in its error. It must change no object, and add no revision. */
  const expectRefusal = (command: string, text: string): string => {
    const versions = 'kubectl get statefulsets,secrets,services,networkpolicies --output json'
    const before = run(versions)
    const { status, stderr } = attempt(command)
    expect([status, stderr]).toEqual([1, expect.stringContaining(text)])
    expect(run(versions)).toBe(before)
    return stderr
  }
  return { ...namespace, expectRefusal, peersPem, recordPod, template }
}

/** Starts the servers of a release. A client holds an ephemeral node until `expectSession`. */
const deploy = async (release: ReturnType<typeof install>) => {
  const pods = await makePods()
  const replace = (ordinal: number): Promise<void> => pods.replace(ordinal, release.template(), release.peersPem())

  /** As Kubernetes does, adds and removes pods at once, and then replaces the others one by one, from the highest. */
  const rollOut = async (): Promise<void> => {
    const [set, peersPem] = [release.template(), release.peersPem()]
    const wanted = Array.from({ length: set.spec.replicas }, (_, ordinal) => ordinal)
    const present = pods.ordinals()
    for (const ordinal of present) if (!wanted.includes(ordinal)) await pods.remove(ordinal)
    for (const ordinal of wanted) if (!present.includes(ordinal)) await pods.replace(ordinal, set, peersPem)
    await pods.expectServing(0, ...wanted)
    for (const ordinal of wanted.filter((each) => present.includes(each)).toReversed()) {
      await pods.replace(ordinal, set, peersPem)
      await pods.expectServing(ordinal, ...wanted)
    }
  }

  /** Runs commands of the page. The servers on loopback stand in for those commands that need a kubelet. */
  const follow = async (commands: string, prelude = ''): Promise<void> => {
    for (const line of commands.trim().split('\n')) {
      const inPod = /^kubectl exec zab-0 -- zab (.*)/.exec(line)?.[1]
      if (line.startsWith('kubectl rollout status')) await rollOut()
      else if (line === 'kubectl delete pod zab-0') await replace(0)
      else if (inPod === undefined) release.run(`${prelude}\n${line}`)
      else {
        const local = pods.onLoopback(inPod).replace('127.0.0.1:2181', pods.server(0).address)
        release.run(`${prelude}\nnode dist/bundle/main.js ${local}`)
      }
    }
  }

  await rollOut()
  const addresses = pods.ordinals().map((ordinal) => pods.server(ordinal).address)
  const client = await connect(addresses.join(','), { sessionTimeoutMs: 40_000 })
  await client.create('/session', '', { ephemeral: true })
  const expectSession = async (): Promise<void> => {
    expect(await client.children('/')).toContain('session')
    await client.close()
  }

  /** The first two servers must refuse the third, and keep serving. */
  const expectStranded = async (): Promise<void> => {
    for (const ordinal of [0, 1]) await pods.server(ordinal).waitForLog('[tls.refused]')
    await pods.expectServing(0, 1)
    expect(await pods.server(2).mode()).toBeUndefined()
  }
  return { ...release, expectSession, expectStranded, follow, pods, replace, rollOut }
}

describe('an upgrade from the chart of 0.2.0', () => {
  it.each(['', '--reuse-values', '--reset-then-reuse-values', '--install'])(
    'with the options "%s", changes nothing until the operator confirms the policy',
    (options) => {
      const { expectRefusal, peersPem, run, template } = install(oldChart(), '--set minReadySeconds=7')
      const environment = () => template().spec.template.spec.containers[0]?.env
      const before = environment()
      expectRefusal(`${UPGRADE} ${options}`, '--set peerSecurity=networkPolicy')
      run(`${UPGRADE} ${options} --set peerSecurity=networkPolicy`)
      expect([environment(), peersPem()]).toEqual([before, ''])
      run(`${UPGRADE} --reuse-values`)
      expectRefusal(`${UPGRADE} --reset-values`, '--set peerSecurity=networkPolicy')
      run('helm rollback zab 1')
      expect(environment()).toEqual(before)
    },
  )

  it('skips no stage for a pod that a rollout has not reached, even without the StatefulSet', () => {
    const { expectRefusal, recordPod, run } = install(oldChart())
    for (const ordinal of [0, 1, 2]) recordPod(ordinal)
    run(moveTo('acceptTls'))
    for (const ordinal of [2, 1]) recordPod(ordinal)
    expectRefusal(moveTo('preferTls'), 'peerSecurity=preferTls')
    recordPod(0)
    run(moveTo('preferTls'))
    run('kubectl delete statefulset zab')
    expectRefusal(moveTo('tls'), 'peerSecurity=acceptTls')
  })

  it("keeps the operator's own setup of TLS", () => {
    const { expectRefusal, run } = install(oldChart(), '--set configuration.sslQuorum=true')
    expectRefusal(moveTo('acceptTls'), 'peerSecurity=networkPolicy')
    expectRefusal(`${UPGRADE} --set peerSecurity=acceptTls`, 'peerSecurity=networkPolicy')
    run(moveTo('networkPolicy'))
  })

  it('keeps every pod and session through the switch to TLS, and through rollbacks to 0.2.0', async () => {
    const { expectRefusal, expectSession, follow, peersPem, pods, rollOut, run } = await deploy(install(oldChart()))
    await follow(blockWith('peerSecurity=acceptTls'))
    const certificate = peersPem()
    expectRefusal(moveTo('acceptTls'), 'peerSecurity=tls')
    for (const revision of [3, 2, 1]) {
      run(`helm rollback zab ${revision}`)
      await rollOut()
    }
    expect(pods.server(0).checkout).toBe(previousRelease())
    run(moveTo('acceptTls'))
    expect(peersPem()).toBe(certificate)
    await expectSession()
  })

  it('strands only one pod if a rollback skips a stage, and recovers with the next rollback', async () => {
    const release = install(oldChart())
    for (const stage of ['acceptTls', 'preferTls', 'tls']) release.run(moveTo(stage))
    const { expectSession, expectStranded, pods, replace, run } = await deploy(release)
    run('helm rollback zab 1')
    await replace(2)
    await expectStranded()
    run('helm rollback zab 4')
    await replace(2)
    await pods.expectServing(2, 1, 0)
    await expectSession()
  })
})

describe('the certificate', () => {
  it('lasts for decades, differs per release, and survives upgrades, rollbacks and a reinstallation', () => {
    const { peersPem, run } = install(CHART, '--set image.repository=registry.example.org/zab')
    const first = peersPem()
    const { validFromDate, validToDate } = new X509Certificate(first)
    expect(validToDate.getFullYear() - validFromDate.getFullYear()).toBeGreaterThanOrEqual(99)
    expect(install(CHART).peersPem()).not.toBe(first)
    const reinstall = `helm uninstall zab && helm install zab ${CHART}`
    for (const command of [UPGRADE, `${UPGRADE} --reuse-values`, 'helm rollback zab 1', reinstall]) {
      run(command)
      expect(peersPem(), command).toBe(first)
    }
  })

  it('is not replaced while servers use it', () => {
    const { expectRefusal, peersPem, run } = install(CHART)
    const create = (name: string): string =>
      `cat | kubectl create secret generic ${name} --from-file=peers.pem=/dev/stdin`
    const file = peersPem()
    run(create('other'), 'another file')
    expectRefusal(`${UPGRADE} --set existingPeerSecret=other`, 'existingPeerSecret=zab-peers')
    run('kubectl delete secret zab-peers')
    expectRefusal(UPGRADE, '/peers/peers.pem')
    run(create('zab-peers'), file)
    run(create('copy'), file)
    run(`${UPGRADE} --set existingPeerSecret=copy`)
  })

  it('must exist before an upgrade names it, and the error has the command that creates it', () => {
    const { expectRefusal, peersPem, run } = install(oldChart())
    const upgrade = `${moveTo('acceptTls')},existingPeerSecret=zab-peers`
    run(/^openssl .*/m.exec(expectRefusal(upgrade, 'zab-peers'))?.[0] ?? expect.unreachable())
    run(upgrade)
    expect(new X509Certificate(peersPem()).subject).toBe('CN=zab')
  })

  it('is renewed twice without the loss of a pod, and a server with the old one is then refused', async () => {
    const { expectSession, expectStranded, follow, peersPem, pods, run, template } = await deploy(install(CHART))
    const prelude = `cd ${temporaryDirectory()}`
    const renew = async (): Promise<string> => {
      const old = peersPem()
      await follow(blockWith('> old.pem'), prelude)
      for (const files of ['old.pem new.pem', 'new.pem old.pem', 'new.pem'])
        await follow(blockWith('cat FILES').replace('FILES', files), prelude)
      return old
    }
    // The first renewal replaces Helm's certificate. The second replaces one with the same subject as the new one.
    await renew()
    const old = await renew()
    const current = peersPem()
    run('helm upgrade zab deploy/helm/zab && helm rollback zab 1')
    expect(peersPem()).toBe(current)
    await pods.replace(2, template(), old + current.replace(/^[^]*END PRIVATE KEY-+\n/, ''))
    await expectStranded()
    await expectSession()
  })
})

describe('a change of the number of servers', () => {
  /** Enables reconfiguration, and returns the release with a function that follows a block and checks the voters. */
  const deployToScale = async (replicas: number) => {
    const release = await deploy(install(CHART, `--set replicaCount=${replicas}`))
    const [password = '', digest = '', ...enable] = blockWith('reconfigEnabled=true').split('\n')
    const prelude = release.run(`${password}; ${digest}; declare -p password digest`)
    await release.follow(enable.join('\n'), prelude)
    const scale = async (commands: string, voters: number): Promise<void> => {
      await release.follow(commands, prelude)
      await release.pods.expectServing(0, ...release.pods.ordinals())
      const { stdout } = runZab('cli', release.pods.server(0).address, 'get', '/zookeeper/config')
      expect(stdout.match(/:(?:participant|observer)/g)).toEqual(Array.from({ length: voters }, () => ':participant'))
    }
    return { ...release, scale }
  }

  it('grows from three to four, shrinks, and grows again on the old volume', async () => {
    const { expectSession, scale } = await deployToScale(3)
    await scale(blockWith('replicaCount=4'), 4)
    await scale(blockWith('reconfig -remove'), 3)
    await scale(blockWith('replicaCount=4'), 4)
    await expectSession()
  })

  it('grows from one to two, shrinks, and grows again on the old volume', async () => {
    const { expectSession, scale } = await deployToScale(1)
    await scale(blockWith('replicaCount=2'), 2)
    await scale(blockWith('reconfig -remove').replace('remove 4', 'remove 2').replace('Count=3', 'Count=1'), 1)
    await scale(blockWith('replicaCount=2'), 2)
    await expectSession()
  })
})
