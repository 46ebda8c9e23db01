/** Tests what a host promises on Linux and on macOS, both on Node's host and on the fuzzer's. */
import { once } from 'node:events'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { gunzipSync, gzipSync } from 'node:zlib'
import { expect } from 'vitest'
import type { Socket } from '../../src/host/socket.js'
import { codeOf } from '../../src/host/runtime/problem.js'
import { replaceFile } from '../../src/storage/files/file-operations.js'
import { connect, describeContract, outcomeOf, settle, UNBUFFERED_BYTES, unexpected } from './contract.js'

const expectIoError = (operation: Promise<unknown>, code: string) =>
  expect(operation).rejects.toMatchObject({ error: { kind: 'Io', code } })

/** Resolves to the data, the end and the error codes that a socket emits until it closes. */
const eventsOf = (socket: Socket): Promise<readonly string[]> => {
  const events: string[] = []
  socket.on('data', (chunk) => events.push(...String(chunk)))
  socket.on('end', () => events.push('end')).on('error', (error) => events.push(codeOf(error) ?? ''))
  return new Promise((resolve) => socket.on('close', () => resolve(events)))
}

describeContract({
  'creates, updates or empties a file, depending on the mode': async ({ files, root }) => {
    await expectIoError(files.open(`${root}/a`, 'update'), 'ENOENT')
    await (await files.open(`${root}/a`, 'create')).write(Buffer.from('abc'), 3, 0)
    await expectIoError(files.open(`${root}/a`, 'create'), 'EEXIST')
    expect(await (await files.open(`${root}/a`, 'update')).size()).toBe(3)
    for (const name of ['a', 'b']) expect(await (await files.open(`${root}/${name}`, 'replace')).size()).toBe(0)
    await expectIoError(files.open(`${root}/missing/a`, 'replace'), 'ENOENT')
    await expectIoError(files.open(root, 'update'), 'EISDIR')
  },
  'opens only a file for reading, and tells the type of an entry': async ({ files, root }) => {
    await replaceFile(files, root, 'a', Buffer.of(1, 2))
    const [file, target] = [await files.openForReading(`${root}/a`), Buffer.alloc(2)]
    await files.remove(file.path)
    expect([await file.size(), await file.read(target, 2, 1), ...target]).toEqual([2, 1, 2, 0])
    await expectIoError(files.openForReading(file.path), 'ENOENT')
    await expectIoError(files.openForReading(root), 'EINVAL')
    await files.open(`${root}/b`, 'create')
    const types = await Promise.all(['', '/a', '/b', '/b/below'].map((name) => files.typeOf(root + name)))
    expect(types).toEqual(['directory', undefined, 'file', undefined])
  },
  'renames a file to a new name, but not over another file': async ({ files, root }) => {
    for (const name of ['a', 'b']) await replaceFile(files, root, name, Buffer.from(name))
    await expectIoError(files.renameToNew(`${root}/a`, `${root}/b`), 'EEXIST')
    await files.renameToNew(`${root}/b`, `${root}/c`)
    expect([(await files.list(root)).toSorted(), ...(await files.readFile(`${root}/c`))]).toEqual([['a', 'c'], 0x62])
  },
  'reports the space of an existing directory': async ({ files, root }) => {
    const { freeBytes, totalBytes } = await files.spaceOf(root)
    expect([freeBytes > 0, freeBytes <= totalBytes]).toEqual([true, true])
    await expectIoError(files.spaceOf(`${root}/missing`), 'ENOENT')
  },
  'reads and writes at positions, and fills holes with zeros': async ({ files, root }) => {
    const file = await files.open(`${root}/a`, 'create')
    const [source, target] = [Buffer.of(1, 2, 3, 4), Buffer.alloc(5, 9)]
    await file.write(source, 3, 2)
    source.fill(7)
    expect([await file.read(target, 5, 1), ...target]).toEqual([4, 0, 1, 2, 3, 9])
    expect([await file.read(target, 2, 0), await file.read(target, 5, 6), await file.size()]).toEqual([2, 0, 5])
    for (const size of [3, 6]) await file.truncate(size)
    await file.sync()
    await file.close()
    expect([...(await files.readFile(file.path))]).toEqual([0, 0, 1, 0, 0, 0])
    await expectIoError(file.write(source, 1, 0), 'EBADF')
  },
  'creates a file for durable writes, which extend it and survive reopening': async ({ files, root }) => {
    const file = await files.open(`${root}/a`, 'createDurable')
    await expectIoError(files.open(file.path, 'createDurable'), 'EEXIST')
    await file.truncate(2)
    await file.write(Buffer.of(1, 2, 3), 3, 1)
    await file.truncate(3)
    await file.close()
    await expectIoError(file.write(Buffer.of(1), 1, 0), 'EBADF')
    await (await files.open(file.path, 'update')).write(Buffer.of(4), 1, 3)
    expect([...(await files.readFile(file.path))]).toEqual([0, 1, 2, 4])
  },
  'renames over a file and removes a file, while both stay open': async ({ files, root }) => {
    const old = await files.open(`${root}/a`, 'create')
    await replaceFile(files, root, 'a', Buffer.of(1))
    await old.write(Buffer.of(2, 2), 2, 0)
    expect([await files.list(root), [...(await files.readFile(`${root}/a`))]]).toEqual([['a'], [1]])
    const current = await files.open(`${root}/a`, 'update')
    for (const name of ['a', 'missing', 'missing/a']) await files.remove(`${root}/${name}`)
    expect([await files.list(root), await old.size(), await current.size()]).toEqual([[], 2, 1])
    await expectIoError(files.rename(`${root}/a`, `${root}/b`), 'ENOENT')
  },
  'identifies a file across writes and renames, and tells it from its replacement': async ({ files, root }) => {
    const file = await files.open(`${root}/a`, 'create')
    const { id } = (await files.status(file.path)) ?? expect.fail()
    await file.write(Buffer.of(1), 1, 0)
    await files.rename(file.path, `${root}/b`)
    expect(await files.status(`${root}/b`)).toEqual({ id, size: 1 })
    for (const name of ['a', 'a/below', 'b/below']) expect(await files.status(`${root}/${name}`)).toBeUndefined()
    await replaceFile(files, root, 'b', Buffer.of(1))
    expect(await files.status(`${root}/b`)).not.toMatchObject({ id })
  },
  'creates nested directories, lists them and moves a file between them': async ({ files, root }) => {
    for (const name of ['a/b', 'a/b', 'a']) await files.makeDirectory(`${root}/${name}`)
    for (const name of ['f', 'g']) await files.open(`${root}/a/${name}`, 'create')
    await files.rename(`${root}/a/g`, `${root}/a/b/h`)
    expect([(await files.list(`${root}/a`)).toSorted(), await files.list(`${root}/a/b`)]).toEqual([['b', 'f'], ['h']])
    expect([await files.isDirectory(`${root}/a`), await files.isDirectory(`${root}/a/f`)]).toEqual([true, false])
    await expectIoError(files.makeDirectory(`${root}/a/f`), 'EEXIST')
    await expectIoError(files.makeDirectory(`${root}/a/f/below`), 'ENOTDIR')
  },
  'links a file into a directory, and renames that directory': async ({ files, root }) => {
    await files.makeDirectory(`${root}/a/b`)
    await replaceFile(files, root, 'f', Buffer.of(1))
    await files.link(`${root}/f`, `${root}/a/b/g`)
    await expectIoError(files.link(`${root}/f`, `${root}/a/b/g`), 'EEXIST')
    await files.remove(`${root}/f`)
    await files.rename(`${root}/a`, `${root}/c`)
    expect([await files.list(root), ...(await files.readFile(await files.realPath(`${root}/c/b/g`)))]).toEqual([
      ['c'],
      1,
    ])
  },
  'reports a missing path or a path of the wrong type by its code': async ({ files, root }) => {
    for (const operation of [files.list, files.syncDirectory]) await expectIoError(operation(`${root}/a`), 'ENOENT')
    for (const operation of [files.readFile, files.isDirectory, files.realPath])
      expect(await operation(`${root}/a`).catch(codeOf)).toBe('ENOENT')
    expect(await files.readFile(root).catch(codeOf)).toBe('EISDIR')
  },
  'refuses to treat a file as a directory, or a directory as a file': async ({ files, root }) => {
    await files.makeDirectory(`${root}/d`)
    await files.open(`${root}/f`, 'create')
    await expectIoError(files.list(`${root}/f`), 'ENOTDIR')
    await expectIoError(files.open(`${root}/f/a`, 'create'), 'ENOTDIR')
    await expectIoError(files.rename(`${root}/f`, `${root}/d`), 'EISDIR')
    await expectIoError(files.remove(`${root}/d`), 'ERR_FS_EISDIR')
    await expectIoError(files.rename(`${root}/f`, `${root}/missing/f`), 'ENOENT')
  },
  'rejects a length beyond the buffer, and does not extend a file by an empty write': async ({ files, root }) => {
    const file = await files.open(`${root}/a`, 'create')
    for (const transfer of [file.read, file.write]) await expect(transfer(Buffer.of(1), 2, 0)).rejects.toBeDefined()
    await file.write(Buffer.of(1), 0, 5)
    expect(await file.size()).toBe(0)
  },
  'rejects every operation on a closed file': async ({ files, root }) => {
    const file = await files.open(`${root}/a`, 'create')
    await file.close()
    for (const operation of [file.size, file.sync, () => file.truncate(0), () => file.read(Buffer.of(1), 1, 0)])
      await expectIoError(operation(), 'EBADF')
  },
  'locks all directories or none, until the release': async ({ files, lock, root }) => {
    const [first, second] = [`${root}/a`, `${root}/b`]
    await expectIoError(lock([first]), 'ENOENT')
    for (const directory of [first, second]) await files.makeDirectory(directory)
    const held = await lock([second, second])
    await expect(lock([first, second])).rejects.toMatchObject({ error: { kind: 'Locked' } })
    await held.check()
    await held.release()
    await (await lock([first, second])).release()
  },
  'refuses a port in use, and keeps connections after the listener closes': async (host) => {
    const { bound, near, far } = await connect(host)
    const listen = (ip: string) => host.listen({ ip, port: bound.port }, unexpected, unexpected)
    expect(await listen(host.ip).catch(codeOf)).toBe('EADDRINUSE')
    expect(await listen('192.0.2.1').catch(codeOf)).toBe('EADDRNOTAVAIL')
    bound.close()
    expect(await eventsOf(host.dial({ host: host.ip, port: bound.port }))).toEqual(['ECONNREFUSED'])
    near.end('open')
    expect(await text(far)).toBe('open')
  },
  'reports addresses, which a dual-stack listener maps to IPv6': async (host) => {
    for (const isWildcard of [false, true]) {
      const { bound, near, far } = await connect(host, { isWildcard })
      expect(isWildcard ? ['::', '0.0.0.0'] : [host.ip]).toContain(bound.ip)
      expect([near.remoteAddress, near.remotePort]).toEqual([host.ip, bound.port])
      expect(far.remoteAddress).toBe(bound.ip === '::' ? `::ffff:${host.ip}` : host.ip)
      expect([undefined, 0, bound.port]).not.toContain(far.remotePort)
    }
    expect(await host.lookup(host.ip)).toEqual([host.ip])
  },
  'delivers early and later writes in order, and closes both ends after one has ended': async (host) => {
    const { near, far } = await connect(host, { early: 'ab' })
    const events = Promise.all([near, far].map(eventsOf))
    far.write('z')
    near.end('c')
    expect(await events).toEqual([
      ['z', 'end'],
      ['a', 'b', 'c', 'end'],
    ])
    expect([near.bytesWritten, near.bytesRead, far.bytesWritten, far.bytesRead]).toEqual([3, 1, 1, 3])
  },
  'delivers the output of a destroyed socket, followed by the end': async (host) => {
    const { near, far } = await connect(host)
    near.write('a')
    near.destroy()
    expect(await Promise.all([near, far].map(eventsOf))).toEqual([[], ['a', 'end']])
  },
  'closes a socket without a reader after its peer has closed': async (host) => {
    const { near, far } = await connect(host)
    near.destroy()
    expect(await once(far, 'close').then(() => far.readableEnded)).toBe(true)
  },
  'reports a reset as an error, which the caller must handle': async (host) => {
    const { near, far } = await connect(host)
    expect([near.listenerCount('error'), far.listenerCount('error')]).toEqual([0, 0])
    host.reset(near)
    expect(await Promise.all([near, far].map(eventsOf))).toEqual([[], ['ECONNRESET']])
  },
  'holds back a writer until its peer reads': async (host) => {
    const { near, far } = await connect(host)
    const bytes = Buffer.alloc(UNBUFFERED_BYTES, 'abcdefg')
    expect([near.write(bytes), near.bytesWritten]).toEqual([false, bytes.length])
    await once(far, 'readable')
    far.write('a')
    await once(near, 'data')
    expect([near.writableNeedDrain, near.bytesWritten]).toEqual([true, bytes.length])
    expect(far.bytesRead).toBeLessThan(2 ** 20)
    const [received] = await Promise.all([buffer(far), once(near, 'drain').then(() => near.end())])
    expect(received.equals(bytes)).toBe(true)
  },
  'fails a blocked writer if its peer closes with unread input': async (host) => {
    const { near, far } = await connect(host)
    near.write(Buffer.alloc(UNBUFFERED_BYTES))
    await once(far, 'readable')
    far.destroy()
    expect(['ECONNRESET', 'EPIPE']).toContain((await eventsOf(near)).at(-1))
  },
  'copies a blocked write only when the kernel has room, and reads at most 64 KiB at once': async (host) => {
    const { near, far } = await connect(host)
    const bytes = Buffer.alloc(UNBUFFERED_BYTES, 1)
    near.end(bytes)
    bytes.fill(2)
    const chunks: Buffer[] = []
    await once(
      far.on('data', (chunk: Buffer) => chunks.push(chunk)),
      'end',
    )
    expect([chunks[0]?.at(0), chunks.at(-1)?.at(-1)]).toEqual([1, 2])
    expect(chunks.filter(({ length }) => length > 65_536)).toEqual([])
  },
  'loses the rest of a blocked write if its socket is destroyed': async (host) => {
    const { near, far } = await connect(host)
    const outcome = outcomeOf(near, Buffer.alloc(UNBUFFERED_BYTES))
    near.destroy()
    expect((await buffer(far)).length).toBeLessThan(UNBUFFERED_BYTES)
    // Depending on its version, Node even reports success.
    expect(['written', 'ECANCELED']).toContain(await outcome)
  },
  'completes no write before the connection is established': async (host) => {
    const { bound } = await connect(host)
    bound.close()
    const socket = host.dial({ host: host.ip, port: bound.port }).on('error', () => undefined)
    expect(await outcomeOf(socket, 'a')).toBe('ERR_SOCKET_CLOSED_BEFORE_CONNECTION')
  },
  'fails a write after its own end, and after the end of its peer': async (host) => {
    const { near, far } = await connect(host)
    const events = Promise.all([near, far].map(eventsOf))
    const late = once(far, 'end')
      .then(settle)
      .then(() => outcomeOf(far, 'a'))
    expect(await outcomeOf(near.end(), 'a')).toBe('ERR_STREAM_WRITE_AFTER_END')
    expect(await events).toEqual([['ERR_STREAM_WRITE_AFTER_END'], ['end']])
    expect(['EPIPE', 'ERR_STREAM_WRITE_AFTER_END']).toContain(await late)
  },
  'accepts one write to a closed peer, and fails the next': async (host) => {
    const { near, far } = await connect(host)
    near.allowHalfOpen = true
    const events = eventsOf(near)
    far.destroy()
    await once(near, 'end')
    expect(await outcomeOf(near, 'a')).toBe('written')
    await settle()
    expect([near.destroyed, await outcomeOf(near, 'b'), await events]).toEqual([false, 'EPIPE', ['end', 'EPIPE']])
  },
  'emits an error at once and the close later, and keeps only an address that was read before': async (host) => {
    const { near, far } = await connect(host)
    const events = [near.remoteAddress]
    near.on('error', () => events.push('error')).on('close', () => events.push('close'))
    near.destroy(new Error('injected'))
    far.destroy()
    await new Promise((resolve) => process.nextTick(resolve))
    expect([events, near.remoteAddress, far.remoteAddress]).toEqual([[host.ip, 'error'], host.ip, undefined])
  },
  'returns different random bytes at each call': async ({ randomBytes }) => {
    expect(randomBytes(16)).toHaveLength(16)
    expect(randomBytes(16)).not.toEqual(randomBytes(16))
  },
  'reads and writes gzip, and rejects other or truncated input': async ({ compressors: { gz } }) => {
    const apply = (convert: typeof gz.compress, ...chunks: Uint8Array[]) => buffer(convert(Readable.from(chunks)))
    const packed = gzipSync('abc')
    expect(String(gunzipSync(await apply(gz.compress, Buffer.from('ab'), Buffer.from('c'))))).toBe('abc')
    expect(String(await apply(gz.decompress, packed.subarray(0, 5), packed.subarray(5)))).toBe('abc')
    expect(await apply(gz.decompress, Buffer.from('not gzip')).catch(codeOf)).toBe('Z_DATA_ERROR')
    expect(await apply(gz.decompress, packed.subarray(0, -1)).catch(codeOf)).toBe('Z_BUF_ERROR')
  },
})
