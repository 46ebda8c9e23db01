/** Tests the records of unfinished replacements on a simulated disk. */
import { expect, it } from 'vitest'
import { loseUnsynced } from '../../../simulation/host/system/disk.js'
import { forgetReplacement, readReplacements, recordReplacement } from '../../../src/operator/members/replacements.js'
import { created, OUT } from '../folders/workstation.js'

it('keeps a record through a refresh and a power cut, until it is forgotten', async () => {
  const workstation = await created()
  const replacement = { old: 3, successor: 14 }
  const afterPowerCut = () => readReplacements(workstation.disk.restart(loseUnsynced), OUT)
  await recordReplacement(workstation.disk, OUT, replacement)
  expect(await afterPowerCut()).toEqual([replacement])
  await workstation.refresh([1, 2, 3])
  expect(await afterPowerCut()).toEqual([replacement])
  await forgetReplacement(workstation.disk, OUT, replacement)
  expect(await afterPowerCut()).toEqual([])
})
