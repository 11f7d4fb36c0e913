import { checkRelease, hidesReleases, RELEASE_TOO_OLD, type ReleaseProblem } from '#federation/releases.ts'
import { memoize } from '#util/memoize.ts'
import type { Campaign } from './campaign.ts'

/** By node, the releases that the operator has read from the images of pods that may be too old. */
export const getImageReleases = memoize(
  ({ participants }: Campaign['plan']): ReadonlyMap<string, string> =>
    new Map(
      participants.flatMap(({ node, imageRelease }) =>
        imageRelease === undefined ? [] : [[node, imageRelease]],
      ),
    ),
)

/** Deleting the training pod would help only until the hub restarts, because the hub then forgets what the pod has stated. */
const UNKNOWN_RELEASE: ReleaseProblem = {
  reason: RELEASE_TOO_OLD,
  message:
    "the training pod may be too old: its image names no release, and its edge controller of 0.6.0 does not report one; delete the edge controller's pod, so that it is created again with the current edge image",
}

/** Returns why the node's pod is too old for this campaign. */
export function checkPodRelease({ plan, presence }: Campaign, node: string): ReleaseProblem | undefined {
  const zone = presence.getZone(node)
  const isHidden = zone && hidesReleases(presence.controllers.getRelease(zone.name))
  const fromImage = isHidden ? getImageReleases(plan).get(node) : undefined
  // A pod states its release when it asks the hub for its controller, and that counts more than its image.
  const hidden = fromImage === undefined ? undefined : (presence.get(node).release ?? fromImage)
  if (hidden === '') return UNKNOWN_RELEASE
  return checkRelease('training pod', presence.unusualPods.get(node)?.release ?? hidden, plan.need)
}
