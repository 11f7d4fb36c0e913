import { checkRelease, type ReleaseProblem } from '#federation/releases.ts'
import type { Campaign } from './campaign.ts'

/** Returns why the node's connected pod is too old for the campaign. */
export const checkPodRelease = ({ plan, presence }: Campaign, node: string): ReleaseProblem | undefined =>
  checkRelease('training pod', presence.unusualPods.get(node)?.release, plan.need)
