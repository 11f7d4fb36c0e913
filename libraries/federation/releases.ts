// The one rule for programs of different releases: a program that is older than its work needs gets no work.
import packageDescription from '../../package.json' with { type: 'json' }
import type { ReleaseNeed } from './wire/generated/tributary.ts'

export const RELEASE = packageDescription.version

/** The center works with the nodes and sites of this release and later ones. */
export const OLDEST_SUPPORTED_RELEASE = '0.6.0'

export const RELEASE_TOO_OLD = 'ReleaseTooOld'

export interface ReleaseProblem {
  readonly reason: typeof RELEASE_TOO_OLD
  readonly message: string
}

const DELETE_POD = 'delete its pod, so that it is created again with the current edge image'

const REMEDIES = {
  'training pod': `${DELETE_POD}; at a site, upgrade the site`,
  'edge controller': DELETE_POD,
  agent: "it keeps serving but gets no new version, so upgrade the node's agent and fetcher, or its site",
  collector: 'it keeps collecting and commanding but reports no twins, so upgrade its edge image',
  site: 'it keeps serving and commanding but gets no campaign and no new version, so ask its owner to upgrade it',
}

/** Drops a suffix such as `-rc.1`, because a release candidate has the fields of its release. */
const findNumber = (release: string): string | undefined => /^\d{1,6}\.\d{1,6}\.\d{1,6}\b/.exec(release)?.[0]

const NUMERIC = new Intl.Collator('en', { numeric: true })

/** A release without a valid number counts as older than every other. */
export function isOlderRelease(release: string, other: string): boolean {
  return NUMERIC.compare(findNumber(release) ?? '', findNumber(other) ?? '') < 0
}

/**
 * Whether a report of this release may come from an older program too. An edge controller of 0.6.0 does not check its pods,
 * and agents up to 0.6.0 do not tell their fetcher their release. The plan then has the release from the program's image.
 */
export const hidesReleases = (reported: string | undefined): boolean => reported === '0.6.0'

/**
 * Returns why a program gets no work, or undefined if its release is new enough.
 * @param release undefined if the program has not reported yet, so that nothing is known against it
 * @param need set if the work uses a field that the oldest supported release would ignore
 */
export function checkRelease(
  program: keyof typeof REMEDIES,
  release: string | undefined,
  need?: ReleaseNeed,
): ReleaseProblem | undefined {
  const needed = need?.release ?? OLDEST_SUPPORTED_RELEASE
  if (release === undefined || release === RELEASE || !isOlderRelease(release, needed)) return undefined
  const number = findNumber(release)
  const found = number === undefined ? 'an unknown release' : `release ${number}`
  const lack = `${need?.field ?? `release ${RELEASE}`} needs ${needed} or newer`
  return {
    reason: RELEASE_TOO_OLD,
    message: `the ${program} runs ${found}, but ${lack}; ${REMEDIES[program]}`,
  }
}
