// The merge treats local parameters as zero, whatever values a node sends for them.
import { describe, expect, it } from 'vitest'
import { inMemory, type OpenReader } from '#federation/aggregation/reader.ts'
import { toUpdateRanges, maskRanges } from './local-parameters.ts'

const counts = { parameterCount: 10, trainableCount: 8 }
const trained = { start: 2, end: 4 }
const running = { start: 8, end: 9 }

describe('toUpdateRanges', () => {
  it.each([
    {
      name: 'returns the parameter ranges when there are no extra sections',
      sections: 0,
      want: [trained, running],
    },
    {
      name: 'repeats trainable ranges, but not running state, in each extra section',
      sections: 2,
      want: [trained, running, { start: 12, end: 14 }, { start: 20, end: 22 }],
    },
  ])('$name', ({ sections, want }) => {
    expect(toUpdateRanges([trained, running], { ...counts, sections })).toEqual(want)
  })
})

describe('maskRanges', () => {
  const inFile: OpenReader = async () => ({
    ...(await inMemory(Float32Array.from({ length: 10 }, (_, i) => i + 1))()),
    file: { descriptor: 3, offset: 0 },
  })

  it.each([
    { name: 'read in one piece', slices: [10] },
    { name: 'read in slices that split ranges', slices: [3, 3, 3, 1] },
  ])('returns zeros for local parameters ($name)', async ({ slices }) => {
    const reader = await maskRanges(inFile, [trained, running])()
    const got: number[] = []
    for (const length of slices) {
      const into = new Float32Array(length)
      await reader.read(got.length, into)
      got.push(...into)
    }
    expect(got).toEqual([1, 2, 0, 0, 5, 6, 7, 8, 0, 10])
  })

  it('disables direct file reads only when it masks a range', async () => {
    expect((await maskRanges(inFile, [trained])()).file).toBeUndefined()
    expect((await maskRanges(inFile, [])()).file).toEqual({ descriptor: 3, offset: 0 })
  })
})
