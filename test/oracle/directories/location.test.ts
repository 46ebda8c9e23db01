/** Tests that the oracle finds a server's data even if its zoo.cfg enables unsupported features. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { locate } from '../../../src/operator/node/location.js'
import { temporaryDirectory } from '../../support/ensemble.js'

it.each(['quorum.auth.enableSasl=true', 'observerMasterPort=2191'])(
  'locates the data from a zoo.cfg with %s',
  (line) => {
    const dataDir = temporaryDirectory()
    const [file, dataDirectory] = [join(dataDir, 'zoo.cfg'), join(dataDir, 'version-2')]
    mkdirSync(dataDirectory)
    writeFileSync(file, `dataDir=${dataDir}\n${line}\n`)
    expect(locate(file)).toMatchObject({ right: { dataDirectory } })
  },
)
