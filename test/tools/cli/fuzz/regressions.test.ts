/** Replays schedules in which fuzzing found bugs that are now fixed. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { runHostSchedule } from '../../../../simulation/host/run.js'
import { failureOf } from '../../../../tools/cli/fuzz/diagnose.js'
import { subjectOf } from '../../../../simulation/fuzzing/subject.js'
import { unpackToken } from '../../../../tools/cli/fuzz/token.js'

const tokens = [
  [
    'a server becomes leader and steps down in the same step',
    'zab1.vZLBTsMwEET_Zc6WsJOSir3CP3BAHIyzVa06dvC66aHKv6NSUaVITUsPHK23szuz6z2EuQUZ3dSPzdLUjcKQCmcB1QrpQzgP3y-j4ILnWI7Epa7zpXD76mObdqBKQaLtn9M2FtBCH0padgJa2SB8VNjYCuhtj42PLQi2HWx0DIVODqLF06hOMPPnlqXgZzBIK1hXfIqgPVIPgstsy0Hf27IG4cFCYbBhyyA9TpqdTzJa64uw0c3yVqXLVtZQOK4JVE2YhLR78bKZYKOwsq6kfLVRrRCSCAgxRcZMpTlV2hBwtj8pNpdp01lqLoau77Q67-DX8SekzX5VziP2nDsfAoOqudtdcXqnt_r_T2VmaXXr__xLSqP1-D5-AQ',
  ],
  [
    'an observer handles a sync, a read and a write from one session',
    'zab1.nZHNTsNADITfZc4rkaT0h73SN-DAAXFwdx26arIbYicVivLuKImAwK0cLY_nm5EHCLOH3TwUh32e77KtQZ-UW4HdGKSTcNvPU27gqsBRl41LdR1U2T-H6NMVtjCQSM1j6qLCbieFZyewJVXCywFFL7AvAy4heliQ7yk6hkE9EbLRfK9cS3KGwcKfkVyW7BS2WMlafu9YFF_h5hzkNKQIOyA1sxWTTpCG9AyLO4JBT1XHsNm4MpMqXY9BLitsYVCS09RO8bIbwfIRHcYbj95Yj6T0K-74r8ZPkzJqoGpldvrpfr_L18Z_nrE_ZOPr-Ak',
  ],
  [
    'an incomplete server rejects a unanimous vote for a history that its candidate has lost',
    'zab1.tZFBboQwDEXv8teRGgIM4Ht0VXWRAc8QFRImCXSBuHuVqVrBouy6jJ_fjy2vuBl7Zz95YyOoKKtClmVZCCwusg-gXMBdA_vl-coE2sGwjd-kdbNNba-BO1ChmqK5VKqRAoFTJVeXum7qTKXWcdS2C6C3FR_GdiDobtG2ZQiMAVRJuYlf1nodeqSg9DUo27Gjl8mD6Pkxc4j4mRQkBXQbjbOgFW56hrOOyZ907EF40RBY9DAzSG7_FXYcu9yR22Cm3a5KwHOIzuvrwKDoZxb47NkzCMHqKfQu4m8_P_MHd8dhwxC1j3v7lGanVJ1caXvfvgA',
  ],
] as const

describe('fuzzing regressions', () => {
  it.each(tokens)('does not find a violation when %s', { tags: 'gate' }, async (_what, token) => {
    const scenario = unpackToken(token)
    const target = subjectOf(undefined)
    if (isLeft(scenario)) expect.fail(scenario.left)
    if (isLeft(target)) expect.fail(target.left)
    const { violation } =
      'level' in scenario.right
        ? await runHostSchedule(scenario.right)
        : failureOf(target.right, scenario.right).account
    expect(violation).toBeUndefined()
  })
})
