// A fetcher reports for the agent beside it, and an edge controller for its training pods. A reporter of 0.6.0 does not
// pass on the release of that other program, so the operator reads it from the pod's image.
import { isOlderRelease, OLDEST_SUPPORTED_RELEASE, RELEASE } from '#federation/releases.ts'
import type { PodView } from './types.ts'

type Image = Pick<PodView, 'image' | 'imageId'>

/** Drops the registry and the repository, which mirrors and admission webhooks change. */
const listDigests = ({ image, imageId }: Image = {}): string[] =>
  [image, imageId].flatMap((each) => /(?:^|sha256:)([0-9a-f]{64})$/.exec(each ?? '')?.[1] ?? [])

/**
 * Returns the release that the image's tag names, if it is too old. A digest or a custom tag gives '', an unknown release.
 * @param vouched the current image and that of the reporter. An image with the digest of one of them needs no release in its
 * tag. An equal tag proves nothing, because a tag such as `latest` names other releases at other times and on other nodes.
 */
export function findOldRelease(pod: Image, vouched: readonly (Image | undefined)[]): string | undefined {
  if (pod.image === undefined) return undefined
  // Other numbers, such as a date or 0.1.42, are not Tributary's releases.
  const release = /:v?(\d{1,6}\.\d{1,6}\.0)(?!\d)[^/]*$/.exec(pod.image)?.[1]
  if (release !== undefined && !isOlderRelease(RELEASE, release))
    return isOlderRelease(release, OLDEST_SUPPORTED_RELEASE) ? release : undefined
  const digests = vouched.flatMap((each) => listDigests(each))
  return listDigests(pod).some((digest) => digests.includes(digest)) ? undefined : ''
}
