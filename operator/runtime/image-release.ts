// A fetcher reports for the agent beside it, and an edge controller for its training pods. A reporter of 0.6.0 does not
// pass on the release of that other program, so the operator reads it from the pod's image.
import { isOlderRelease, OLDEST_SUPPORTED_RELEASE, RELEASE } from '#federation/releases.ts'

/** Mirrors and admission webhooks change the registry, but keep the tag or digest. */
const dropRegistry = (image: string): string => image.slice(image.lastIndexOf('/') + 1)

/**
 * Returns the release that the image's tag names, if it is too old. A digest or a custom tag gives '', an unknown release.
 * @param vouched images whose release the hub learns in another way: the current one, and that of the reporter
 */
export function findOldRelease(
  image: string | undefined,
  vouched: readonly (string | undefined)[],
): string | undefined {
  const name = dropRegistry(image ?? '')
  if (name === '' || vouched.some((each = '') => dropRegistry(each) === name)) return undefined
  const release = /:v?(\d{1,6}\.\d{1,6}\.\d{1,6})/.exec(name)?.[1] ?? ''
  // A higher number, such as a date, is not one of Tributary's releases.
  if (isOlderRelease(RELEASE, release)) return ''
  return isOlderRelease(release, OLDEST_SUPPORTED_RELEASE) ? release : undefined
}
