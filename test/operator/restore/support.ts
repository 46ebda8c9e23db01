/** Builds the summary of a server that is to be restored. */
import { expect } from 'vitest'
import { membersIn } from '../../../src/configuration/server-lines.js'
import type { StartConfiguration } from '../../../src/configuration/start-configuration.js'
import type { Configuration } from '../../../src/core/configuration.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { OldData } from '../../../src/operator/restore/old-data.js'
import { configurationIn } from '../../shell/support.js'

/** Parses server lines without their prefix, such as `1=h1:2888:3888`. */
export const ensembleOf = (...lines: readonly string[]): Configuration =>
  membersIn(lines.map((line) => `server.${line}\n`).join('')) ?? expect.fail()

const ensemble = ensembleOf('1=h1:2888:3888', '2=h2:2888:3888')

/** By default, it is server 1 of two, without data and without a client port. */
export const oldDataOf = (data: Partial<OldData> = {}, server: Partial<StartConfiguration> = {}): OldData => ({
  server: { ...configurationIn('/data'), clientAddress: undefined, ensemble, ...server },
  ...{ identity: {}, historyId: undefined, members: undefined, last: ZERO, epoch: 0, isUnused: false },
  ...data,
})
