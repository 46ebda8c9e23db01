/**
 * Validates the Helm chart and the plain manifests that are generated from it. Run this test with `ZAB_GOLDEN=write` to
 * regenerate the manifests.
 */
import { execSync } from 'node:child_process'
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { flatMap, getOrElseW } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import * as t from 'io-ts'
import { describe, expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { RECOMMENDED_TIMINGS } from '../../src/configuration/generated.js'
import { longSessionTimeoutMs } from '../../src/server/sessions/lease.js'
import { zooCfgOf } from '../../src/configuration/image-variables.js'
import { mayLeaveLoopback, whyPeersAreUnverified } from '../../src/configuration/open-peer-ports.js'
import { resolveSettings } from '../../src/configuration/start-configuration.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { jsonOf } from '../support/json.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { samplesIn } from '../support/samples.js'
import { ROOT } from '../support/server-process.js'
import { helm, typeErrors } from './helm.js'
import * as Pods from './pods.js'

const CHART = 'deploy/helm/zab'
const MANIFESTS = join(ROOT, 'deploy/kubernetes/zab.yaml')

const CREATE_PEER_SECRET =
  samplesIn('docs/containers.md', 'text')
    .flatMap(({ code }) => code.split('\n'))
    .find((line) => line.startsWith('openssl') && line.includes('create secret')) ?? expect.unreachable()

const HEAD = `# A three-server ensemble. Deploy it with:
#
#   kubectl create secret generic zab-sessions --from-literal=sessionSecrets="$(openssl rand -hex 32)"
#   ${CREATE_PEER_SECRET}
#   kubectl apply -f zab.yaml
#
# If the ensemble already runs in plaintext, first follow docs/containers.md#switch-to-tls.
# Otherwise, a restarted pod cannot join the others.
#
# Generated from the Helm chart in deploy/helm/zab. Edit the chart instead of this file.
`

const named = t.readonlyArray(t.type({ name: t.string }))
const source = t.partial({ value: t.string, valueFrom: t.partial({ fieldRef: t.type({ fieldPath: t.string }) }) })
const container = t.type({
  env: t.readonlyArray(t.intersection([t.type({ name: t.string }), source])),
  ports: named,
  volumeMounts: named,
  startupProbe: t.type({ httpGet: t.type({ port: t.string }) }),
})
const statefulSet = t.type({
  spec: t.type({
    serviceName: t.string,
    replicas: t.number,
    template: t.type({ spec: t.type({ containers: t.readonlyArray(container), volumes: named }) }),
    volumeClaimTemplates: t.readonlyArray(t.type({ metadata: t.type({ name: t.string }) })),
  }),
})
const anyObject = t.type({ apiVersion: t.string, kind: t.string, metadata: t.type({ name: t.string }) })

const objectsIn = (yaml: string) =>
  parseAllDocuments(yaml).map((document) => {
    if (document.errors.length > 0) throw new Error(document.errors.join('\n'))
    return jsonOf(anyObject, JSON.stringify(document))
  })

const render = (...args: readonly string[]): string => {
  const { status, stdout, stderr } = helm('template', 'zab', CHART, ...args)
  expect(stderr).toBe('')
  expect(status).toBe(0)
  return stdout
}

/** Renders an upgrade of the release `shop`. Values replace `lookup`, and describe a cluster with one StatefulSet. */
const upgrade = (name: string, labels: Readonly<Record<string, string>> = {}, ...args: readonly string[]) => {
  const chart = temporaryDirectory()
  cpSync(join(ROOT, CHART), chart, { recursive: true })
  for (const file of ['renamed.yaml', 'secret.yaml', '_peers.tpl']) {
    const path = join(chart, 'templates', file)
    const text = readFileSync(path, 'utf8')
    writeFileSync(path, text.replaceAll('lookup "apps/v1" "StatefulSet" .Release.Namespace', 'get .Values.cluster'))
  }
  const metadata = { name, labels: { 'app.kubernetes.io/instance': 'shop', ...labels } }
  const present = { metadata, spec: { template: { metadata, spec: {} } } }
  const cluster = JSON.stringify({ 'shop-zab': {}, [name]: present, '': { items: [present] } })
  return helm('template', 'shop', chart, '--is-upgrade', '--set-json', `cluster=${cluster}`, ...args)
}

const PLAINTEXT = ['--set', 'peerSecurity=networkPolicy']
const OWN_CERTIFICATE = ['--set', 'existingPeerSecret=zab-peers']

const manifests = readFileSync(MANIFESTS, 'utf8')
const objects = objectsIn(manifests)

describe('the Helm chart', () => {
  it('passes helm lint', () => {
    expect(helm('lint', '--strict', CHART)).toMatchObject({ status: 0 })
  })

  it.each([
    ['replicas=5', 'replicaCount'],
    ['persistence.size=100Gi', 'storage'],
    ['jvmFlags=-Dzookeeper.sessionRequireClientSASLAuth=true', 'configuration'],
    ['extraEnvVars[0].name=JVMFLAGS', 'extraEnv'],
    ['networkPolicy.client=a', 'client'],
    ['networkPolicy.enabled=false', 'enabled'],
    ['networkPolicy=null', 'networkPolicy'],
    ['auth.client.enabled=true', 'auth'],
    ['peerSecurity=TLS', 'peerSecurity'],
    ['configuration.sslQuorum=false', 'configuration.sslQuorum'],
    ['configuration.ssl\\.quorum\\.trustStore\\.location=/ca.pem', 'configuration.ssl.quorum.trustStore.location'],
  ])('rejects %s instead of ignoring it', (value, key) => {
    const { status, stderr } = helm('template', 'zab', CHART, '--set', value)
    expect([status, stderr]).toEqual([1, expect.stringContaining(key)])
  })

  it('renders the checked-in manifests', () => {
    // A published file must not contain a secret.
    const lines = render('--set', 'existingSessionSecret=zab-sessions', ...OWN_CERTIFICATE).split('\n')
    const rendered = HEAD + lines.filter((line) => !/managed-by: Helm|helm\.sh\/chart/.test(line)).join('\n')
    if (process.env['ZAB_GOLDEN'] === 'write') writeFileSync(MANIFESTS, rendered)
    expect(readFileSync(MANIFESTS, 'utf8')).toBe(rendered)
  })

  it('generates a random session secret, and keeps the passwords of existing servers valid', () => {
    const secretOf = (text = render()) => atob(/^ {2}sessionSecrets: "(.*)"/m.exec(text)?.[1] ?? '')
    expect(secretOf()).toMatch(/^\w{43}$/)
    expect(secretOf()).not.toBe(secretOf())
    expect(secretOf(upgrade('database').stdout)).toMatch(/^\w{43}$/)
    expect(secretOf(upgrade('shop-zab', {}, ...PLAINTEXT).stdout)).toMatch(/^automatic,\w{43}$/)
  })

  it.each([
    ['locks', { 'helm.sh/chart': 'zab-0.0.1' }, true],
    ['shop', { 'app.kubernetes.io/name': 'zab' }, true],
    ['shop-zab', { 'helm.sh/chart': 'zab-0.0.1' }, false],
    ['shop-zab-2', { 'helm.sh/chart': 'zab-2-0.0.1' }, false],
    ['other-zab', { 'helm.sh/chart': 'zab-0.0.1', 'app.kubernetes.io/instance': 'other' }, false],
  ])('with the StatefulSet %s and its labels %j, refuses an upgrade as a renaming: %s', (name, labels, isRefused) => {
    const { status, stderr } = upgrade(name, labels, ...PLAINTEXT)
    expect([status, /fullnameOverride=(\S+)/.exec(stderr)?.[1]]).toEqual(isRefused ? [1, name] : [0, undefined])
  })

  it('writes numbers to zoo.cfg in plain decimal notation', () => {
    const values = join(temporaryDirectory(), 'values.yaml')
    writeFileSync(values, 'configuration: { jute.maxbuffer: 4194304, snapshotSizeFactor: 0.5, enforceQuota: true }')
    expect(render('--values', values).split(' ')).toEqual(
      expect.arrayContaining(['enforceQuota=true', 'jute.maxbuffer=4194304', 'snapshotSizeFactor=0.5']),
    )
  })

  it('derives the id from the namespace and the release, unless a value overrides it', () => {
    // Kubernetes expands only variables that are defined earlier.
    expect(render()).toMatch(
      /name: NAMESPACE\n[^]*metadata\.namespace[^]*ZOO_ENSEMBLE_ID\s+value: "\$\(NAMESPACE\)\.zab"/,
    )
    expect(render('--set', 'ensembleId=7f3a')).toMatch(/ZOO_ENSEMBLE_ID\s+value: "7f3a"/)
  })

  it('runs one replica as an ensemble that new pods can join', () => {
    expect(render('--set', 'replicaCount=1')).toMatch(/ZOO_STANDALONE_ENABLED\s+value: "false"/)
  })

  it('runs pods in maintenance without a server, and without a probe that would restart them', () => {
    const text = render('--set', 'maintenance=true')
    expect(text.match(/command:|\w+Probe:/g)).toEqual(['command:', 'readinessProbe:'])
    expect(typeErrors(objectsIn(text))).toBe('')
  })

  it('sets a user and a group, except on OpenShift', () => {
    const idsOf = (...args: readonly string[]) => render(...args).match(/(?:runAsUser|runAsGroup|fsGroup): .*/g) ?? []
    expect(idsOf()).toEqual(['fsGroup: 1000', 'runAsUser: 1000'])
    expect(idsOf('--api-versions', 'security.openshift.io/v1')).toEqual([])
    expect(idsOf('--set', 'podSecurityContext.fsGroup=null,podSecurityContext.runAsUser=7')).toEqual(['runAsUser: 7'])
  })

  it('renders valid objects with custom values', () => {
    const values = ['replicaCount=5', 'storage.className=fast', 'configuration.snapCount=5000']
    const peers = ['clients', 'monitoring'].map(
      (group) => `networkPolicy.${group}[0].namespaceSelector.matchLabels.team=a-${group}`,
    )
    const pod = [
      ...['imagePullSecrets', 'extraEnv', 'volumes', 'volumeMounts'].map((list) => `${list}[0].name`),
      ...['nodeSelector.a', 'podAnnotations.a', 'podLabels.a', 'tolerations[0].key', 'volumeMounts[0].mountPath'],
      ...[
        'image.repository',
        'image.tag',
        'image.pullPolicy',
        'livenessProbe.httpGet.path',
        'readinessProbe.httpGet.path',
      ],
      ...['service.type', 'service.annotations.a', 'serviceAccount.annotations.a', 'resources.limits.cpu'],
      ...['priorityClassName', 'securityContext.procMount'],
      ...['topologyKey', 'whenUnsatisfiable'].map((key) => `topologySpreadConstraints[0].${key}`),
      'affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey',
    ].map((key) => `${key}=wanted`)
    const text = render(
      ...OWN_CERTIFICATE,
      ...[...values, ...peers, ...pod, 'topologySpreadConstraints[0].maxSkew=1'].flatMap((value) => ['--set', value]),
    )
    expect(typeErrors(objectsIn(text))).toBe('')
    expect(text.match(/wanted/g)).toHaveLength(pod.length)
    for (const part of ['server.5=zab-4.zab-servers:', 'snapCount=5000', 'team: a-clients', 'team: a-monitoring'])
      expect(text).toContain(part)
  })
})

describe('the security of the ports between the servers', () => {
  const statefulSetIn = (yaml: string): Pods.StatefulSet =>
    jsonOf(Pods.statefulSet, JSON.stringify(objectsIn(yaml).find(({ kind }) => kind === 'StatefulSet')))

  it.each([
    ['null', undefined, false],
    ['tls', undefined, false],
    ['preferTls', 'portUnification', true],
    ['acceptTls', 'sslQuorum', true],
    ['networkPolicy', 'sslQuorum', true],
  ])('with peerSecurity=%s, is open through %s, and confirms a firewall: %s', (stage, cause, isConfirmed) => {
    const env = statefulSetIn(render('--set', `peerSecurity=${stage}`)).spec.template.spec.containers[0]?.env ?? []
    const values = Object.fromEntries(env.map(({ name, value }) => [name, value]))
    const pod = { ...values, ZOO_MY_ID: 'zab-0', ZOO_ENSEMBLE_ID: 'default.zab' }
    const { settings } = getOrElseW(() => expect.unreachable())(
      flatMap(zooCfgOf(pod), (zooCfg) => parse(zooCfg, 'zoo.cfg', undefined, pod)),
    )
    expect(whyPeersAreUnverified(settings)?.[0]).toBe(cause)
    expect(settings.plaintextBeyondLoopback === 'yes').toBe(isConfirmed)
    expect(mayLeaveLoopback(settings)).toBe(true)
  })

  it.each(['image.repository=registry.example.org/zab', 'existingSessionSecret=own'])(
    'without a cluster and with %s, requires a Secret, and prints the command that creates it',
    (value) => {
      const { status, stderr } = helm('template', 'zab', CHART, '--set', value)
      expect([status, stderr]).toEqual([1, expect.stringContaining(`\n${CREATE_PEER_SECRET} --namespace `)])
      expect(render('--set', value, ...PLAINTEXT)).not.toContain('peers.pem')
    },
  )

  it('generates no certificate without a cluster', () => {
    const secrets = objectsIn(render()).filter(({ kind }) => kind === 'Secret')
    expect(secrets.map(({ metadata }) => metadata.name)).toEqual(['zab-sessions'])
  })

  it.each([
    ['tls', 1],
    ['preferTls', 1],
    ['acceptTls', 0],
  ])('ends an upgrade from plaintext to %s with exit code %i', (stage, status) => {
    expect(upgrade('shop-zab', {}, '--set', `peerSecurity=${stage}`)).toMatchObject({ status })
  })

  it('lets the servers of the manifests form an ensemble with the documented certificate', async () => {
    const peersPem = execSync(CREATE_PEER_SECRET.replace(/\|.*/, ''), { encoding: 'utf8', stdio: 'pipe' })
    const pods = await Pods.makePods()
    for (const ordinal of [0, 1, 2]) await pods.replace(ordinal, statefulSetIn(manifests), peersPem)
    await pods.expectServing(0, 1, 2)
  })
})

describe('the conventions of helm create', () => {
  const createChart = (): string => {
    const chart = join(temporaryDirectory(), 'shop')
    expect(helm('create', chart)).toMatchObject({ status: 0 })
    return chart
  }

  it('accepts all values of a new chart', () => {
    const text = render('--values', join(createChart(), 'values.yaml'), ...OWN_CERTIFICATE)
    for (const line of ['replicas: 1', 'image: "nginx:', 'port: 80\n', 'automountServiceAccountToken: true'])
      expect(text).toContain(line)
  })

  it.each(['autoscaling', 'ingress', 'httpRoute'])('refuses to enable %s', (key) => {
    const { status, stderr } = helm('template', 'zab', CHART, '--set', `${key}.enabled=true`)
    expect([status, stderr]).toEqual([1, expect.stringContaining(key)])
  })

  it.each([
    ['serviceAccount.name=own', 'own', ['own']],
    ['serviceAccount.create=false,serviceAccount.name=own', 'own', []],
    ['serviceAccount.create=false', 'default', []],
  ])('with %s, uses the account %s and creates %j', (values, used, created) => {
    const text = render('--set', values)
    const accounts = objectsIn(text).filter(({ kind }) => kind === 'ServiceAccount')
    expect(accounts.map(({ metadata }) => metadata.name)).toEqual(created)
    expect(text).toContain(`serviceAccountName: ${used}\n`)
  })

  it('replaces or removes a probe', () => {
    const text = render('--set', 'startupProbe=null,livenessProbe=null,readinessProbe.tcpSocket.port=client')
    expect(text.match(/\w+Probe|httpGet|tcpSocket/g)).toEqual(['readinessProbe', 'tcpSocket'])
  })

  it.each([
    ['zab.enabled=true,zab.install=true,zab.tags.a=true,global.a=b', 'shop-zab'],
    ['zab.nameOverride=locks', 'shop-locks'],
    ['zab.fullnameOverride=locks', 'locks'],
    [`zab.fullnameOverride=${'x'.repeat(63)}`, 'x'.repeat(52)],
  ])('is a dependency with %s and the name %s', (values, name) => {
    const parent = createChart()
    cpSync(join(ROOT, CHART), join(parent, 'charts/zab'), { recursive: true })
    appendFileSync(join(parent, 'Chart.yaml'), "dependencies: [{ name: zab, version: '*', condition: zab.enabled }]")
    const { stdout } = helm('template', 'shop', parent, '--set', values, '--show-only', 'charts/zab/templates/*')
    const names = new Set(objectsIn(stdout).map(({ metadata }) => metadata.name))
    expect(names).toEqual(new Set([name, `${name}-servers`, `${name}-sessions`]))
    for (const part of [`server.1=${name}-0.${name}-servers:`, `serviceName: ${name}-servers`, `$(NAMESPACE).${name}"`])
      expect(stdout).toContain(part)
  })
})

describe('the manifests', () => {
  it('match the Kubernetes API types', () => {
    expect(objects.map(({ kind }) => kind).toSorted()).toEqual([
      'NetworkPolicy',
      'PodDisruptionBudget',
      'Service',
      'Service',
      'ServiceAccount',
      'StatefulSet',
    ])
    expect(typeErrors(objects)).toBe('')
  })

  it('fail the type check if a field is misspelt', () => {
    expect(typeErrors(objectsIn(manifests.replace('maxUnavailable', 'maxUnavailble')))).toContain('maxUnavailble')
  })

  const text = JSON.stringify(objects.find(({ kind }) => kind === 'StatefulSet'))
  const { spec } = jsonOf(statefulSet, text)
  const [server] = spec.template.spec.containers

  it('refer only to existing services, ports and volumes', () => {
    expect(objects.map(({ metadata }) => metadata.name)).toContain(spec.serviceName)
    expect(server?.ports.map(({ name }) => name)).toContain(server?.startupProbe.httpGet.port)
    const volumes = [...spec.template.spec.volumes, ...spec.volumeClaimTemplates.map(({ metadata }) => metadata)]
    for (const { name } of server?.volumeMounts ?? []) expect(volumes.map((volume) => volume.name)).toContain(name)
  })

  it('use the timeouts for network disks', () => {
    const lines = server?.env.find(({ name }) => name === 'ZOO_CFG_EXTRA')?.value?.split(' ')
    const timing = RECOMMENDED_TIMINGS[2]
    // An Apache ZooKeeper leader would expire a shorter session early.
    const minSessionTimeout = longSessionTimeoutMs({ ...timing, tickTimeMs: timing.tickTime })
    for (const pair of Object.entries({ ...timing, minSessionTimeout })) expect(lines).toContain(pair.join('='))
  })

  it('give each pod the server id that zoo.cfg lists for it, so that it refuses the volume of another pod', () => {
    for (let ordinal = 0; ordinal < spec.replicas; ordinal += 1) {
      const pod = Object.fromEntries(
        server?.env.map(({ name, value, valueFrom }) => [
          name,
          valueFrom?.fieldRef?.fieldPath === 'metadata.name'
            ? `zab-${ordinal}`
            : value?.replace('$(NAMESPACE)', 'default'),
        ]) ?? [],
      )
      const startOn = (owner: number) => {
        const myId = { path: 'myid', text: `${owner}\n` }
        return pipe(
          zooCfgOf(pod, myId),
          flatMap((zooCfg) => parse(zooCfg, 'zoo.cfg', undefined, pod)),
          flatMap(({ settings }) => resolveSettings(settings, 'zoo.cfg', myId)),
        )
      }
      const [own, other] = [ordinal + 1, ((ordinal + 1) % spec.replicas) + 1]
      expect(startOn(own)).toMatchObject({ right: { self: own, serversSpeakTls: true } })
      expect(startOn(other)).toMatchObject({ left: [{ kind: 'Conflict', file: 'myid' }] })
      expect(pod['ZOO_SERVERS']).toContain(`server.${own}=zab-${ordinal}.${spec.serviceName}:2888:3888;2181`)
    }
  })
})
