/**
 * Follows docs/install.md and every task of docs/runbook.md, on separate hosts with TLS and under the unit's restrictions.
 * It runs the commands of the pages, and those that they print. Only the host names and ids differ.
 */
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { connect, isError } from '../../src/client/node/index.js'
import { membersIn } from '../../src/configuration/server-lines.js'
import { previousRelease } from '../support/older-builds.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { makeHosts } from '../support/hosts.js'
import { installedEnvironment, Machine } from '../support/machine.js'
import { eventLine, lastLine, messageWith } from '../support/messages.js'
import { ROOT } from '../support/server-process.js'
import { untilTrue, WAIT_TIMEOUT_MS } from '../support/wait.js'
import { startInstallation } from '../support/zab-process.js'

const NAMES = ['one', 'two', 'three', 'four', 'five', 'six'] as const

/** Returns the code blocks and the commands in the numbered steps of a section, in order. */
const commandsIn = (page: string, heading: string): readonly string[] => {
  const [, rest = ''] = readFileSync(join(ROOT, 'docs', page), 'utf8').split(`# ${heading}\n`)
  const [section = ''] = rest.split(/\n#|\nYou are done|\nThe backup has worked|\nThe first start/)
  const code = section.matchAll(/```sh\n([^`]+)```|[Rr]un\s+`([^`]+)`(?: and\s+`([^`]+)`)?/g)
  return Array.from(code, (match) => match.slice(1).flatMap((each) => each?.trim() ?? [])).flat()
}

/** Returns the commands of a task, and fails unless the test knows them all. */
const task = (heading: string, count: number): ((index: number) => string) => {
  const commands = commandsIn('runbook.md', heading)
  expect(commands, heading).toHaveLength(count)
  return (index) => commands[index] ?? expect.fail()
}

/** Returns the indented commands that a program has printed below a line with this beginning. */
const printedAfter = (output: string, beginning: string): string =>
  new RegExp(`^${beginning}.*((?:\n  .*)+)`, 'm').exec(output)?.[1] ?? expect.fail(output)

/** Returns the operator's tools. Machine N is the host that the pages call by the word for N. */
const makeOperator = () => {
  const [desk, environment] = [temporaryDirectory(), installedEnvironment()]
  const machines = makeHosts(NAMES.length).map((host) => new Machine(host, environment))
  const machine = (number: number): Machine => machines[number - 1] ?? expect.fail()
  const [exportClient = ''] = commandsIn('runbook.md', 'Runbook')
  /** Starts a command on the workstation. */
  const start = (command: string) => {
    const local = NAMES.reduce(
      (text, name, at) => text.replaceAll(`${name}.example.org`, machine(at + 1).host.address),
      command,
    )
    const variables = Object.entries(environment).map((pair) => pair.join('='))
    return startInstallation(['env', ...variables, 'sh', '-ec'], [`${exportClient}\nexec ${local}`], desk)
  }
  const run = async (command: string, code = 0): Promise<string> => {
    const result = await start(command).waitForExit()
    expect(result.code, `${command}\n${result.output}`).toBe(code)
    return result.output
  }
  const copy = (name: string, to: Machine): void =>
    cpSync(join(desk, 'ensemble', name), join(to.home, name.split('/').at(-1) ?? ''), { recursive: true })
  const untilHealthy = () =>
    untilTrue('zab status passes', async () => (await start('zab status').waitForExit()).code === 0)
  return { copy, desk, machine, machines, run, start, untilHealthy }
}

type Operator = ReturnType<typeof makeOperator>

const INIT = commandsIn('install.md', 'Generate the configuration and certificates').join()

/** Installs three servers. */
const install = async (): Promise<Operator> => {
  const operator = makeOperator()
  const { copy, machine, run, untilHealthy } = operator
  const printed = await run(INIT)
  const setUp = commandsIn('install.md', 'Start the servers with systemd').join()
  expect(printedAfter(printed, 'Server 1:').trim().replaceAll('\n  ', '\n')).toBe(setUp)
  for (const id of [1, 2, 3]) {
    copy(`server.${id}`, machine(id))
    await machine(id).run(setUp.replaceAll('server.1', `server.${id}`))
  }
  await untilHealthy()
  await machine(1).run(commandsIn('monitoring.md', 'Check one server')[0] ?? expect.fail())
  for (const line of commandsIn('install.md', 'Connect clients').join('\n').split('\n').slice(1)) await run(line)
  const billing = 'zab cli --client ensemble/clients/billing.properties'
  await run(`${billing} create /invoice secret x509:CN=billing:r`)
  await run(`${billing} get /invoice`)
  await run(`${billing.replace('billing', 'program')} get /invoice`, 1)
  return operator
}

/** The writer's limit then outlasts the test's. */
const WRITE_INTERVAL_MS = 10

/** Keeps creating nodes through all hosts. The result stops, and returns the names whose creation was acknowledged. */
const startWriter = async ({ desk, machines }: Operator) => {
  const [ca, own] = ['authority', 'program'].map((name) => readFileSync(join(desk, `ensemble/clients/${name}.pem`)))
  const options = { tls: { ca, cert: own, key: own }, sessionTimeoutMs: 40_000, connectTimeoutMs: WAIT_TIMEOUT_MS }
  const client = await connect(machines.map(({ host }) => `${host.address}:2281`).join(), options)
  let isStopped = false
  onTestFinished(() => void (isStopped = true))
  const acknowledged: string[] = []
  const write = async (): Promise<void> => {
    for (let count = 0; !isStopped && count < 60_000; count += 1) {
      await pause(WRITE_INTERVAL_MS)
      await client.create(`/hello/${count}`).then(
        () => acknowledged.push(String(count)),
        (error: unknown) => expect(isError(error, 'CONNECTIONLOSS'), String(error)).toBe(true),
      )
    }
  }
  const writing = write()
  return async (): Promise<readonly string[]> => {
    isStopped = true
    await writing
    await client.close()
    return acknowledged
  }
}

/** Replaces the server `old` by the server `id` on the machine `number`. The command runs again if it is interrupted. */
const replaceHost = async (operator: Operator, old: number, id: number, number: number, isInterrupted = false) => {
  const { copy, machine, start, untilHealthy } = operator
  const example = task('Replace a host', 2)(0)
  const command = example.replace('four', NAMES[number - 1] ?? '').replace(/3$/, String(old))
  const adding = start(command)
  await adding.waitForOutput(/systemctl enable/)
  const printed = printedAfter(adding.output(), `Server ${id}:`)
  if (isInterrupted) expect(await adding.interrupt()).toMatchObject({ code: 4 })
  copy(`server.${id}`, machine(number))
  await machine(number).run(printed)
  expect(await (isInterrupted ? start(command) : adding).waitForExit()).toMatchObject({ code: 0 })
  await untilHealthy()
}

const expectNodes = async ({ run }: Operator, machine: Machine, names: readonly string[]): Promise<void> => {
  const listed = new Set((await run(`zab cli ${machine.host.address}:2281 ls /hello`)).match(/\d+/g))
  expect(names.filter((name) => !listed.has(name))).toEqual([])
}

const replaceDisk = async ({ copy, run, untilHealthy }: Operator, machine: Machine, id: number): Promise<void> => {
  const all = task('Replace a disk', 7)
  // The first command is only for a reverted machine.
  const step = (index: number): string => all(index + 1)
  await machine.run(step(0))
  await run(step(1))
  copy(`server.${id}`, machine)
  await machine.run([2, 3, 4, 5].map(step).join('\n').replaceAll('server.2', `server.${id}`))
  await untilHealthy()
}

const renew = async ({ copy, run, untilHealthy }: Operator, hosts: ReadonlyMap<number, Machine>): Promise<void> => {
  const step = task('Renew the certificates', 2)
  await run(step(0))
  for (const [id, machine] of hosts) {
    copy(`server.${id}/server.pem`, machine)
    await machine.run(step(1))
  }
  for (const { server } of hosts.values()) await server?.waitForOutput(eventLine('tls.renewed'))
  await untilHealthy()
}

/** Restores the backup on the machines with these numbers, which get these ids. */
const restore = async (operator: Operator, backup: string, hosts: ReadonlyMap<number, number>): Promise<void> => {
  const { copy, machine, machines, run, start, untilHealthy } = operator
  const step = task('Restore', 5)
  for (const each of machines) await each.run(step(0))
  const names = Array.from(hosts.keys(), (number) => `${NAMES[number - 1]}.example.org`)
  const printed = await run(step(1).replace(/\S+$/, names.join()))
  let command = step(2)
  for (const [number, id] of hosts) {
    copy(`server.${id}`, machine(number))
    await machine(number).run(printedAfter(printed, `Server ${id}:`))
    cpSync(backup, join(machine(number).home, 'last.snapshot'))
    const output = await machine(number).run(command)
    if (command === step(2)) command = lastLine(output)
  }
  for (const number of hosts.keys()) await machine(number).run(step(3))
  await untilHealthy()
  expect(await start(step(4)).waitForExit()).toMatchObject({ code: 0 })
}

const TIMEOUT = { timeout: 600_000 }

it('replaces all founders beside a writer, and can then reinstall, renew and restore', TIMEOUT, async () => {
  const operator = await install()
  const { desk, machine, run, untilHealthy } = operator
  const stopWriter = await startWriter(operator)
  await machine(3).fail()
  await replaceHost(operator, 3, 4, 4, true)
  await replaceHost(operator, 2, 5, 5)
  await machine(2).run(task('Replace a host', 2)(1))
  // The last founder dies, and a blank machine takes its name.
  await machine(1).run('systemctl stop zab\nrm -r /etc/zab /var/lib/zab')
  await replaceHost(operator, 1, 6, 1)
  const acknowledged = await stopWriter()
  expect(acknowledged.length).toBeGreaterThan(100)
  const hosts = new Map([4, 5, 1].map((number, index) => [4 + index, machine(number)]))
  for (const [id, each] of hosts) {
    expect(each.server?.output().match(/\[server\.starts\]/g)).toHaveLength(1)
    for (const file of [each.pathOf('/etc/zab/zoo.cfg'), join(desk, `ensemble/server.${id}/zoo.cfg`)])
      expect(membersIn(readFileSync(file, 'utf8'))?.quorums).toMatchObject({ voters: [4, 5, 6] })
    await expectNodes(operator, each, acknowledged)
  }

  // Both removed hosts boot again, one of them without its data.
  machine(3).host.plugIn()
  await machine(3).run('systemctl start zab')
  await machine(2).run('rm -r /var/lib/zab/version-2\nsystemctl start zab')
  await machine(4).server?.waitForOutput(eventLine('tls.refused', 'certificate_of_non_member'))
  for (const number of [2, 3]) {
    await machine(number).server?.waitForOutput(/\[(?:election|quorum)\.\w+\]/)
    await run(`zab status --alone ${NAMES[number - 1]}.example.org:2281`, 1)
  }
  await untilHealthy()

  await replaceDisk(operator, machine(5), 5)
  await expectNodes(operator, machine(5), acknowledged)
  await renew(operator, hosts)

  const backUp = task('Back up', 2)
  await run(backUp(0))
  await machine(4).run(backUp(1))
  await run('zab cli create /later')
  await restore(
    operator,
    join(machine(4).home, 'monday.snapshot'),
    new Map([
      [4, 4],
      [5, 5],
      [6, 7],
    ]),
  )
  await expectNodes(operator, machine(6), acknowledged)
  await run('zab cli get /later', 1)
  await replaceDisk(operator, machine(6), 7)
})

it('restarts a server, changes the members, waits for its volumes and survives a lost majority', TIMEOUT, async () => {
  const operator = await install()
  const { copy, machine, run, start, untilHealthy } = operator
  const restart = task('Restart or upgrade', 4)
  await run(restart(0))
  await machine(1).run(`${restart(1)}\n${restart(3)}`)
  await untilHealthy()

  const [addVoter = '', addObserver = '', remove = ''] = task('Add or remove a server', 1)(0).split('\n')
  for (const [command, id] of [
    [addVoter, 4],
    [addObserver, 5],
  ] as const) {
    const adding = start(command)
    await adding.waitForOutput(/systemctl enable/)
    copy(`server.${id}`, machine(id + 1))
    await machine(id + 1).run(printedAfter(adding.output(), `Server ${id}:`))
    expect(await adding.waitForExit()).toMatchObject({ code: 0 })
  }
  for (const id of [5, 4]) {
    await run(remove.replace(/\d$/, String(id)))
    await machine(id + 1).run('systemctl disable --now zab\nrm -r /var/lib/zab')
  }
  await run('zab cli create /hello/7')

  // All servers start without their data. They must not form a new ensemble.
  const noLeader = task('No leader', 5)
  const founders = [1, 2, 3].map(machine)
  for (const each of founders) await each.run(`${noLeader(2)}\nmv /var/lib/zab /var/lib/volume\nmkdir /var/lib/zab`)
  for (const each of founders) await each.run(noLeader(1))
  for (const { server } of founders) await server?.waitForOutput(eventLine('quorum.awaited'))
  await run(noLeader(0), 1)
  for (const each of founders) {
    expect(await each.run(`${noLeader(2)}\n${noLeader(3)} || true`)).toEqual(messageWith('unused'))
    await each.run(`rm -r /var/lib/zab\nmv /var/lib/volume /var/lib/zab\n${noLeader(4)}\n${noLeader(1)}`)
  }
  await untilHealthy()

  const save = task('Save the surviving data', 2)
  await run('zab cli two.example.org:2281 create /hello/8')
  for (const number of [1, 3]) await machine(number).fail()
  await machine(2).run(`${save(0)}\n${save(1)}`)
  await restore(
    operator,
    join(machine(2).home, 'survivor.snapshot'),
    new Map([
      [2, 2],
      [4, 6],
      [5, 7],
    ]),
  )
  await expectNodes(operator, machine(5), ['7', '8'])
})

it('upgrades an ensemble of the previous release, and then replaces a host', {
  ...TIMEOUT,
  tags: 'full',
}, async () => {
  const older = previousRelease()
  const program = join(older, 'dist/bundle/main.js')
  const operator = makeOperator()
  const { copy, machine, run, start, untilHealthy } = operator
  await run(INIT.replace('zab', `node ${program}`))
  for (const id of [1, 2, 3]) {
    copy(`server.${id}`, machine(id))
    machine(id).olderProgram = program
    await machine(id).run(`useradd --system zab
      mv -T server.${id} /etc/zab
      chown -R zab:zab /etc/zab
      install -d -o zab -g zab /var/lib/zab
      install -m 0644 ${older}/deploy/systemd/zab.service /etc/systemd/system
      systemctl enable --now zab`)
  }
  const untilReady = () =>
    untilTrue('all servers are ready', async () => {
      const { output } = await start('zab status').waitForExit()
      return output.match(/ (?:leader|follower) +yes /g)?.length === 3
    })
  await untilReady()
  await run('zab cli create /hello')
  const stopWriter = await startWriter(operator)
  for (const id of [1, 2, 3]) {
    await machine(id).run(`systemctl stop zab
      (umask 022 && npm install --global --offline --ignore-scripts zab-0.3.0.tgz)
      install -D -m 0644 -t /etc/systemd/system "$(npm root --global)"/zab/deploy/systemd/*
      systemctl daemon-reload
      systemctl start zab`)
    await untilReady()
    const [installed, current] = [machine(id).pathOf('/etc/systemd/system'), join(ROOT, 'deploy/systemd')]
    expect(readFileSync(join(installed, 'zab.service'))).toEqual(readFileSync(join(current, 'zab.service')))
  }
  await run('zab cli ls /')
  await run('zab member refresh')
  await untilHealthy()
  await replaceHost(operator, 3, 4, 4)
  await expectNodes(operator, machine(4), await stopWriter())
  expect(membersIn(readFileSync(machine(1).pathOf('/etc/zab/zoo.cfg'), 'utf8'))?.quorums).toMatchObject({
    voters: [1, 2, 4],
  })
})
