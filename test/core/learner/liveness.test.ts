/** Tests of failure detection at a learner (BCAST-8). */
import { describe, expect, it } from 'vitest'
import { broadcasting, ping } from '../support/server.js'

describe('BCAST-8: leader timeouts', () => {
  it('abandons a silent leader at the third liveness check, once syncLimit has passed', () => {
    const quiet = broadcasting().fires('liveness')
    expect(quiet.set()).toEqual(['liveness 40'])
    const follower = quiet.fires('liveness')
    expect(follower.role).toBe('Following')
    expect(follower.set()).toEqual(['liveness 9960'])
    expect(follower.fires('liveness').role).toBe('Looking')
    expect(follower.clauses).toEqual(['BCAST-8', 'ELEC-1'])
  })

  it('resets the timeout when the leader sends a message', () => {
    const follower = broadcasting().fires('liveness').fires('liveness').receives(3, 'leader', ping('1:0'))
    expect(follower.sent()).toEqual(['3: PING 1:0'])
    expect(follower.fires('liveness').fires('liveness').role).toBe('Following')
  })

  it('resets the liveness timer to its short interval when a silent leader sends a message again', () => {
    const follower = broadcasting().fires('liveness').fires('liveness').receives(3, 'leader', ping('1:0'))
    expect(follower.set()).toEqual(['liveness 40'])
  })

  it('abandons a disconnected leader immediately and ignores initLimit during broadcast', () => {
    expect(broadcasting().loses(3, 'leader').role).toBe('Looking')
    expect(broadcasting().loses(2, 'leader').role).toBe('Following')
    expect(broadcasting().fires('phase.limit').role).toBe('Following')
  })
})
