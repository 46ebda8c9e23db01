/** Replays schedules in which fuzzing found bugs that are now fixed, in the servers or in the checks. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { runHostSchedule } from '../../../../simulation/host/run-schedule.js'
import { failureOf } from '../../../../tools/cli/fuzz/diagnose.js'
import { subjectOf } from '../../../../simulation/fuzzing/subject.js'
import { unpackToken } from '../../../../tools/cli/fuzz/token.js'

const tokens = [
  [
    'a server becomes leader and steps down in the same step',
    'zab1.vZLBTsMwEET_Zc6WsJOSir3CP3BAHIy9Va06drDd9FDl31GJqBKkpqUHjtab3Z3Z9RGZ2YKUbOrHZq3qRqCPhVMG1QLxI3Pqv19KwHjHoYzExLZ1pbB9dcHGA6gSyEF3z3EfCmglR4kONoPejti5YEHQttfBMATafFKtngZxhok_95wLfiaBpIA2xcUAOiJ2IJjEupzqO122IDxoCPTa7xkkh0mz-SQlpbwIG9msb600SectBMa9gKoJyz4eXlzeTbAS2GhTYrraqBbwMWcQQgyMBaU6K7X3mO0vF53KtOkiVRdD13daXXbw6_gTYpPblHnEjlPrvGdQtXS7K07v9Fb__6nUIq1u_Z9_SamkHN6HLw',
  ],
  [
    'an observer handles a sync, a read and a write from one session',
    'zab1.nZHLTsMwEEX_5a4tkaT0gbf0D1iwQCym9oRaTexgT1KhyP-OkggI7MrSmutz7mhGJGYLvXmoDvuy3BVbhSEIxwS9UQinxHGYX6WCaRx7WSYmtK0TYfvsvA1X6EoheeoeQ-8FerskyNsE_TLi4ryFBtmBvGEotBOyyOp7ZCKlMxQW4ezgumYj0NUqFvm95yT4ajOLyYgLHnpE6GYUk0ySjuQMjTuCwkBNz9BFXsFSE65Hly4rbaVQk5EQp3rFjeL04Q3yjZ_eWI4k9Ktu_tfGT1PSi6NmBTv97H6_K9fgP8fYH4r8mj8B',
  ],
  [
    'an incomplete server rejects a unanimous vote for a history that its candidate has lost',
    'zab1.tZFBboQwDEXv8teRGgIM4Ht0VXWRAc8QFRImCXSBuHuVqVrBouy6jJ_fjy2vuBl7Zz95YyOoKKtClmVZCCwusg-gXMBdA_vl-coE2sGwjd-kdbNNba-BO1ChmqK5VKqRAoFTJVeXum7qTKXWcdS2C6C3FR_GdiDobtG2ZQiMAVRJuYlf1nodeqSg9DUo27Gjl8mD6Pkxc4j4mRQkBXQbjbOgFW56hrOOyZ907EF40RBY9DAzSG7_FXYcu9yR22Cm3a5KwHOIzuvrwKDoZxb47NkzCMHqKfQu4m8_P_MHd8dhwxC1j3v7lGanVJ1caXvfvgA',
  ],
  [
    'a follower sets a timer, and succeeds its removed leader in the same step',
    'zab1.Vc4xbsMwDIXhu7yZg6ygEaoztFs3w4MrMwaRiCok2kBh-O6BgwRox38g37fhIjpz_amihhg6H1z3dnaEtRjXhugJ5btxXR_lCOkmrNYQO0LlVPQi81JHk6KIVhcmNOYJ0Yfu7N37KQSCSeayHFcbTNL1SzJ_Ht-dI4iKfUgWO5rQfjU987QTUsl51Kkh9huuohPin13GS_TAvdT98I995I3HVXRG7P2wD_sd',
  ],
  [
    'a power cut follows a refusal of zab member, and the operator has just deleted a file',
    'zab1.jVRNb9swDP0rA8_CkNhNlhnIocuAoUC7Fethh6EHVWJSrbKkkXTcrOh_H2g3Hx02YBdDfiJp8r1HP0HELUZo4D6zgAFG9NDUs9miqmaLs5mBbRYkhqY2kO8YaTu8TTVUJKQNQ_MdXG7bIJd5s8pdkuUUDNhOculog2-H50USpK2Ny4rBQCE8jzG7m_ALlxMw0NrHVXpMvJxN3vzsMnXtZWDB9CWdx3hxzUuhDsHAJuY7G790wmKTD2lzGdogywpuDUQ9MjRPwDE4_LATZGiq2dwAtzbGF-BsMjEgHaWLVDo5jXLW3aP_bFvkPTzR4EJ5Q8h8KPB-bqAPyef-BZoOcbaUuFsR-iDQ1Aok7pH4GulGsAysFRzaPtY30Ftx9_gqCpNH_zn7P9DHEgj9KUT4s0OWb6-aeTYQ-BMmJCsqp3Jn4EcOadSuNpBQ-kwPV8FRZmhmQ_-8S26P6ETKE1riG3SSNXMs5HLZXSM5TKLEGQgpyKAvdUVCTmqJJ7BrQYIGWCwJPKtAmZG_IpecGA_lCF0oONpIBYAXRsBAV7wVVG05x3yjhRiad2bwm01-_NBDSB4aWAfC3sYIBoKPeLUf4tkcQnoKovWduhSaaWXg7ij0XwIDf7DuYUO5S_44_pBcH3Knr1JbbO-QdAGccgENWO_BjAvWVEbNWRSNweoqxAH_Xt0qjyw2xqvRpBMF_kXqV2zzVjvE9RqdslIvtIn9PT4GGfq_zj3SqpOxe1VB7fmKuHGpL0PC4QegL4O3An8M7Cz5vYdOpvQYcRjvmFGdXK8ztf9fLEe_ymV3klD_LeH2JMX2NshVbtWDBtrxcPDaMU4tfRS8OlMC1iFtkAoFhRbVfF6fLer5828',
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
