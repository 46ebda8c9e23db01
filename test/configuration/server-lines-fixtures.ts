/** Server lines, and the members and settings that they stand for. */
import { expect } from 'vitest'
import { membersIn, removedMembersIn } from '../../src/configuration/server-lines.js'
import { defaultSettings } from '../../src/configuration/settings.js'
import { zxid } from '../../src/core/zxid.js'

export const HEAD = 'dataDir=/d\ninitLimit=3\nsyncLimit=3\n'
export const line = (id: number, role = 'participant'): string => `server.${id}=h${id}:1:2:${role};0.0.0.0:3\n`
export const lines = (...ids: readonly number[]): string => ids.map((id) => line(id)).join('')
export const committed = (text: string, counter = 2) => ({
  ...(membersIn(text) ?? expect.fail(text)),
  version: zxid(1, counter),
})

export const settingsOf = (text: string) => ({
  ...defaultSettings('/d'),
  self: 1,
  standalone: false,
  adminServer: undefined,
  clientTls: undefined,
  quorumTls: undefined,
  ensemble: committed(text),
  reconfigEnabled: true,
  removedMembers: removedMembersIn(text),
})
