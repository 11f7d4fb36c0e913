// A pod gets no work if its release is too old or its privacy settings are not the campaign's. Such a pod fails in every
// attempt, so that no round waits for it.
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
  for (const node of [...presence.unusualPods.keys(), ...getImageReleases(plan).keys()]) {
    const failure = current.awaits(node) && findObstacle(campaign, node)
    if (failure) await recordFailure(campaign, node, { round: current.number, ...failure })
  }
}
