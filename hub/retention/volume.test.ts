import { describe, expect, it } from 'vitest'
import { describeLowSpace } from './volume.ts'

const MIB = 1024 ** 2

describe('describeLowSpace', () => {
  it.each([
    { size: 1000, free: 150, versions: [1], low: undefined },
    { size: 1000, free: 149, versions: [1], low: '150.0' },
    { size: 1000, free: 149, versions: [], low: '150.0' },
    { size: 1000, free: 599, versions: [1, 200], low: '600.0' },
    { size: 500_000, free: 2048, versions: [1], low: undefined },
    { size: 500_000, free: 2047, versions: [1], low: '2048.0' },
  ])(
    'with $free of $size MiB free and versions $versions, warns below $low',
    ({ size, free, versions, low }) => {
      const volume = { sizeBytes: size * MIB, freeBytes: free * MIB }
      const message = describeLowSpace(
        volume,
        versions.map((each) => ({ size: each * MIB })),
      )
      expect(message?.match(/less than (\S+) MiB/)?.[1]).toBe(low)
    },
  )

  it('counts both forms of a version', () => {
    const version = { size: MIB, tflite: { digest: '', size: 2 * MIB } }
    expect(describeLowSpace({ sizeBytes: MIB, freeBytes: 0 }, [version, version])).toContain(
      'versions use 6.0 MiB',
    )
  })
})
