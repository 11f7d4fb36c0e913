// A short form of what `node e2e/faults/installs/main.ts` does at every operation.
import { expect, it } from 'vitest'

import { findingAt, killInstalls } from './installs.ts'

it('an agent that is killed while it installs a version answers with the old one or the new one', async () => {
  const points = await killInstalls({ every: 12, kinds: ['a version that waited'] })
  expect(points.length).toBeGreaterThanOrEqual(4)
  expect(points.filter(findingAt)).toEqual([])
}, 120_000)
