// A fetcher reports for the agent beside it, and an edge controller for its training pods. A reporter of 0.6.0 does not
// pass on the release of that other program, so the operator reads it from the pod's image.
import { isOlderRelease, OLDEST_SUPPORTED_RELEASE, RELEASE } from '#federation/releases.ts'

/** Mirrors and admission webhooks change the registry, but keep the tag or digest. */
const dropRegistry = (image: string): string => image.slice(image.lastIndexOf('/') + 1)

/**
 * Returns the release that the image's tag names, if it is too old. A digest or a custom tag gives '', an unknown release.
 * @param vouched images that need no release in their tag: the current one, and that of the reporter
 */
export function findOldRelease(
  image: string | undefined,
  vouched: readonly (string | undefined)[],
): string | undefined {
  if (image === undefined) return undefined
  const name = dropRegistry(image)
  // Other numbers, such as a date or 0.1.42, are not Tributary's releases.
  const release = /:v?(\d{1,6}\.\d{1,6}\.0)(?!\d)/.exec(name)?.[1]
  if (release === undefined || isOlderRelease(RELEASE, release))
    return vouched.some((each = '') => dropRegistry(each) === name) ? undefined : ''
  return isOlderRelease(release, OLDEST_SUPPORTED_RELEASE) ? release : undefined
}
