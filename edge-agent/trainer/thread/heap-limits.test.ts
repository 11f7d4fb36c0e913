import { expect, it } from 'vitest'

import { chooseHeapLimits } from './heap-limits.ts'

it.each([
  ['{"path":"/data/**/*","image":{"crop":224}}', 24],
  ['{"path":"/data/**/*","audio":{"sampleRate":8000}}', 24],
  ['{"path":"/data/image.csv","labelColumns":["image"]}', 3],
  ['not JSON', 3],
])('limits the young generation for %s to %i MiB', (dataset, mebibytes) => {
  expect(chooseHeapLimits(dataset)).toEqual({ maxYoungGenerationSizeMb: mebibytes })
})
