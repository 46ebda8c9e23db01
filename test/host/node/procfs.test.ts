import { execSync } from 'node:child_process'
import { closeSync, openSync, readlinkSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { descriptorPath, maxFileDescriptors, mountPoints, readProcFile } from '../../../src/host/node/procfs.js'

it('finds the limit on descriptors that a child process inherits', () => {
  expect(maxFileDescriptors()).toBe(Number(execSync('ulimit -n', { encoding: 'utf8' })))
})

it('has a path only for an open descriptor', () => {
  const descriptor = openSync('/dev/null', 'r')
  onTestFinished(() => closeSync(descriptor))
  expect([readlinkSync(descriptorPath(descriptor) ?? ''), descriptorPath(-1)]).toEqual(['/dev/null', undefined])
})

it('lists the mount points, and takes a missing file for empty', () => {
  expect([mountPoints().includes('/proc'), readProcFile('missing')]).toEqual([true, ''])
})
