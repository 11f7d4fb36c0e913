// A pod gets no work if its release or its edge controller's is too old, or if its privacy settings are not the campaign's.
// Such a pod fails in every attempt, so that no round waits for it.
import type { ParticipantFailure } from '#federation/wire/generated/tributary.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { checkPodRelease, getImageReleases } from '../campaign/pod-release.ts'
import { recordFailure } from './node-reports.ts'

const OTHER_PROTECTION = {
  reason: 'ProtectionNotSupported',
  message:
    "the training pod's privacy settings are not the campaign's, so it gets no work: delete the pod, so that it is created again",
}

/** Returns why the node's pod gets no work. */
export function findObstacle(
  campaign: Campaign,
  node: string,
): Omit<ParticipantFailure, 'round'> | undefined {
  const lacksProtection = campaign.presence.unusualPods.get(node)?.lacksProtection
  return checkPodRelease(campaign, node) ?? (lacksProtection ? OTHER_PROTECTION : undefined)
}

export async function failOutdatedPods(campaign: Campaign): Promise<void> {
  const { current, plan, presence } = campaign
  if (!current) return
  const fail = async (node: string, failure: ReturnType<typeof findObstacle>): Promise<void> => {
    if (failure && current.awaits(node))
      await recordFailure(campaign, node, { round: current.number, ...failure })
  }
  for (const node of [...presence.unusualPods.keys(), ...getImageReleases(plan).keys()])
    await fail(node, findObstacle(campaign, node))
  // A pod stays with its edge controller as long as that answers, even if it has no work to give.
  for (const { name, nodes } of plan.tiers.filter(({ name }) => presence.controllers.isOutdated(name)))
    for (const node of nodes.filter((each) => presence.get(each).stream === undefined))
      await fail(node, presence.controllers.getReleaseProblem(name))
}
