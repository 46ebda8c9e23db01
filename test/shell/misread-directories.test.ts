/** Tests that a server does not start empty beside data that is stored under another reading of an accented name. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { nodeHost } from '../../src/shell/node/host.js'
import { readStartConfiguration } from '../../src/shell/read-configuration.js'
import { errorsIn, problem } from '../configuration/problems.js'
import { value } from '../support/decoded.js'
import { temporaryDirectory } from '../support/ensemble.js'

describe.each([
  ['dataDir', 'données', 'donnÃ©es', 'snapshot.0'],
  ['dataDir', 'città', 'cittÃ\xa0', 'snapshot.1.gz'],
  ['dataLogDir', 'é/€', 'Ã©/â\x82¬', 'log.1'],
  ['dataDir', 'größe', 'gr\ufffd\ufffde', 'log.1'],
  ['dataLogDir', 'лог', '\ufffd\ufffd\ufffd', 'log.1'],
])('%s=%s, beside %j', (key, name, otherName, dataFile) => {
  const setUp = (files: { readonly ours: string; readonly other: string }) => {
    const folder = temporaryDirectory()
    const [file, ours, other] = [join(folder, 'zoo.cfg'), join(folder, name), join(folder, otherName)]
    for (const [directory, stored] of [
      [ours, files.ours],
      [other, files.other],
    ] as const) {
      mkdirSync(join(directory, 'version-2'), { recursive: true })
      writeFileSync(join(directory, 'version-2', stored), '')
    }
    const start = (line = `${key}=${ours}`) => {
      writeFileSync(file, `clientPort=2181\ndataDir=${folder}\n${line}\n`)
      return readStartConfiguration(nodeHost, file)
    }
    return { file, ours, other, start }
  }

  it('is refused if only the other directory has data, and the advised line selects that one', async () => {
    const { file, other, ours, start } = setUp({ ours: 'currentEpoch', other: dataFile })
    const errors = errorsIn(await start())
    expect(errors).toEqual([problem(`Conflict ${file}:3 ${key}`, ours, other)])
    const advised = new RegExp(`${key}=\\S+`).exec(errors[0]?.text ?? '')?.[0]
    expect(value(await start(advised)).configuration).toMatchObject({ [key]: `${other}/` })
  })

  it('starts if both directories have data, or neither has', async () => {
    for (const stored of [dataFile, 'currentEpoch'])
      expect(errorsIn(await setUp({ ours: stored, other: stored }).start())).toEqual([])
  })
})

it.each(['data # of this server', '$HOME', '{{ dataDir }}'])(
  'uses the directory %j only if it exists',
  async (name) => {
    const folder = temporaryDirectory()
    const file = join(folder, 'zoo.cfg')
    writeFileSync(file, `clientPort=2181\ndataDir=${folder}/${name}\n`)
    expect(errorsIn(await readStartConfiguration(nodeHost, file))[0]).toEqual(problem(`Unreadable ${file}:2 dataDir`))
    mkdirSync(join(folder, name))
    expect(errorsIn(await readStartConfiguration(nodeHost, file))).toEqual([])
  },
)
