// Declares tests that run a release's programs.
import { beforeAll, describe } from 'vitest'

import { ensureSources, hasCommit, type Release, RELEASES } from '../release.ts'

/** The tests may build the release. They also start a dozen processes, possibly on a busy machine. */
export const TIMEOUT_MS = 15 * 60_000

/** Returns the release's sources. It may be called only in tests and their hooks. */
export type GetSources = () => string

const AVAILABLE = await Promise.all(RELEASES.map(hasCommit))

/** A shallow clone lacks the release and skips these tests. It still runs those of the recordings. */
export function describeRelease(
  title: string,
  release: Release,
  declare: (released: GetSources) => void,
): void {
  describe.skipIf(!AVAILABLE[RELEASES.indexOf(release)])(
    `${title} ${release}`,
    { timeout: TIMEOUT_MS },
    () => {
      let sources: string
      beforeAll(async () => {
        sources = await ensureSources(release)
      }, TIMEOUT_MS)
      declare(() => sources)
    },
  )
}
