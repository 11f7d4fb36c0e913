// A short version of `node e2e/faults/installs/main.ts`, which kills at every operation.
import { expect, it } from 'vitest'

import { describeFailure, killInstalls } from './installs.ts'

it('an agent killed during an install serves either the old or the new version after a restart', async () => {
  const points = await killInstalls({ every: 12, kinds: ['a version that waited'] })
  expect(points.length).toBeGreaterThanOrEqual(4)
  expect(points.filter(describeFailure)).toEqual([])
}, 120_000)
