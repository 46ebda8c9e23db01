/** Records which checks and faults a search has used, so that its verdict can name the others. */
import type { CampaignSummary } from '../../simulation/fuzzing/fuzz.js'
import { messageFaults } from '../../simulation/schedules/node-steps.js'
import { nodeFaults } from '../../simulation/schedules/nodes.js'
import { faultOf } from '../../simulation/world/faults.js'
import { CLAIMS, DEFINITIONS } from './properties.js'
import type { NodeRun } from './run-nodes.js'

/** No schedule of nodes has these faults. */
const BEYOND_REACH = ['lost disks', 'clock drift', 'changes of membership']

export class Extent {
  private readonly notChecked = new Set<string>()
  private readonly claims = new Set<string>()
  private readonly faults = new Set<string | undefined>()

  add(run: NodeRun): void {
    for (const id of run.notChecked) this.notChecked.add(id)
    for (const id of run.checkedClaims) this.claims.add(id)
    for (const name of [...run.commands.map(faultOf), ...run.messageFaults]) this.faults.add(name)
  }

  summarize(): Required<Pick<CampaignSummary, 'checked' | 'notChecked' | 'leftOut'>> {
    const ids = Object.keys(DEFINITIONS)
    const isChecked = (id: string): boolean => (CLAIMS.includes(id) ? this.claims.has(id) : !this.notChecked.has(id))
    const isUnused = (name: string): boolean => !this.faults.has(name)
    const faults = [
      ...messageFaults.filter(isUnused).map((name) => `message ${name}`),
      ...nodeFaults.filter(isUnused),
      ...BEYOND_REACH,
    ]
    return {
      checked: ids.filter(isChecked),
      notChecked: [...this.notChecked],
      leftOut: { checks: ids.filter((id) => !isChecked(id)), faults },
    }
  }
}
