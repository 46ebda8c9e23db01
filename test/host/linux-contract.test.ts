/** Tests that the fuzzer's host follows Linux where the sockets of macOS differ. The server accepts both behaviours. */
import { expect } from 'vitest'
import { codeOf } from '../../src/host/runtime/problem.js'
import { connect, describeContract, outcomeOf, settle, UNBUFFERED_BYTES, unexpected } from './contract.js'

describeContract({
  // macOS allows this for one user, because Node sets SO_REUSEADDR.
  'refuses the wildcard address for a port that is in use on one address': async (host) => {
    const { bound } = await connect(host)
    const listening = host.listen({ ip: '0.0.0.0', port: bound.port }, unexpected, unexpected)
    expect(await listening.catch(codeOf)).toBe('EADDRINUSE')
  },
  // On macOS, a write after a reset fails with EPIPE.
  'notices no reset while its input is full, and loses that input at the next write': async (host) => {
    const { near, far } = await connect(host)
    far.write(Buffer.alloc(UNBUFFERED_BYTES))
    await settle()
    host.reset(far)
    await settle()
    expect([near.on('error', () => undefined).destroyed, near.remoteAddress]).toEqual([false, undefined])
    expect([await outcomeOf(near, 'a'), near.destroyed]).toEqual(['ECONNRESET', true])
  },
})
