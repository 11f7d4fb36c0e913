// Kills an agent during an install, at a few selected file system operations. `node e2e/faults/installs/main.ts` tests
// every operation.
import { expect, it } from 'vitest'

import { describeFailure, killInstalls } from './installs.ts'

it('an agent killed during an install serves either the old or the new version after a restart', async () => {
  const points = await killInstalls({ every: 12, kinds: ['a version that waited'] })
  expect(points.length).toBeGreaterThanOrEqual(4)
  expect(points.filter(describeFailure)).toEqual([])
}, 120_000)
