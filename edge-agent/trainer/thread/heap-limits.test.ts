import { expect, it } from 'vitest'

import { chooseHeapLimits } from './heap-limits.ts'

it.each([
  ['{"path":"/data/**/*","image":{"crop":224}}', true],
  ['{"path":"/data/**/*","audio":{"sampleRate":8000}}', true],
  ['{"path":"/data/image.csv","labelColumns":["image"]}', false],
  ['not JSON', false],
])('limits the heap for %s: %s', (dataset, isLimited) => {
  expect(chooseHeapLimits(dataset) !== undefined).toBe(isLimited)
})
