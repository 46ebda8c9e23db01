import { execSync } from 'node:child_process'
import { closeSync, openSync, readlinkSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import {
  descriptorPath,
  maxFileDescriptors,
  mountPoints,
  openFileDescriptors,
  readProcFile,
} from '../../../src/host/node/procfs.js'
import { readStart } from '../../../src/host/node/small-file.js'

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

it('counts the open descriptors, to which reading a file adds none', () => {
  const before = openFileDescriptors()
  const descriptors = Array.from({ length: 100 }, () => openSync('/dev/null', 'r'))
  onTestFinished(() => descriptors.forEach((descriptor) => closeSync(descriptor)))
  for (const length of descriptors.keys()) expect(readStart('/dev/zero', length)).toHaveLength(length)
  // Other threads of this process may open or close a few.
  expect(Math.round((openFileDescriptors() - before) / 100)).toBe(1)
})
