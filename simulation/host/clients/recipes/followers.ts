/** Applications follow nodes of the changing tree. Each must see the states of its node in order, and finally the last. */
import type { NodeContent } from '../../../../src/client/api/index.js'
import { pick } from '../../../world/random.js'
import type { Application } from './application.js'
import type { Exercise, Problem } from './exercise.js'
import { Iteration } from './iteration.js'
import type { Stage } from './stage.js'
import { showContent } from './tree-history.js'
import { PATHS } from './writes.js'

interface Follower {
  readonly iteration: Iteration<NodeContent | undefined>
  readonly isCurrent: () => boolean
}

export class Followers implements Exercise {
  private readonly followers: Follower[] = []

  constructor(private readonly stage: Stage) {}

  async play(application: Application): Promise<void> {
    const { stage } = this
    const own = this.followers.filter(({ iteration }) => iteration.application === application && iteration.isActive)
    await stage.pause()
    if (own.length < 2) this.follow(application, pick(stage.random, PATHS))
    await stage.pause()
    if (stage.oneIn(3)) own[0]?.iteration.stop()
  }

  findProblem(): Problem | undefined {
    const late = this.followers.find(({ iteration, isCurrent }) => iteration.isActive && !isCurrent())?.iteration
    if (late !== undefined)
      return { clause: 'CLIENT-VIEW', what: `${late.application.name}: ${late.name} misses a change` }
    return this.followers.map(({ iteration }) => iteration.findProblem()).find((each) => each !== undefined)
  }

  finish(): Promise<void> {
    for (const { iteration } of this.followers) if (iteration.isActive) iteration.stop()
    return Promise.resolve()
  }

  private follow(application: Application, path: string): void {
    const { history } = this.stage
    const [name, reading] = [`follow(${path})`, history.content(path)]
    let position = 0
    let latest: string | undefined
    const receive = (node: NodeContent | undefined): void => {
      latest = showContent(node)
      const at = history.find(position, (each) => reading(each) === latest)
      if (at === undefined) application.report('CLIENT-VIEW', `${name} yields ${latest}, which is outdated or wrong`)
      position = at ?? position
    }
    const iteration = new Iteration(application, name, (signal) => application.client.follow(path, { signal }), receive)
    this.followers.push({ iteration, isCurrent: () => latest === reading(history.now) })
  }
}
