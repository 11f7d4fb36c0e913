import { describe, expect, it } from 'vitest'

import { Arena } from './arena.ts'

const KIB = 2 ** 10
const MIB = 2 ** 20

describe('Arena', () => {
  it('rounds allocations up to multiples of 256 bytes', () => {
    const arena = new Arena()
    arena.allocate(1)
    arena.allocate(257)
    expect(arena.touched).toBe(256 + 512)
  })

  it('reuses the smallest freed chunk that fits', () => {
    const arena = new Arena()
    const [large, , small] = [400 * KIB, KIB, 100 * KIB, KIB].map((bytes) => arena.allocate(bytes))
    arena.free(large!)
    arena.free(small!)
    const before = arena.touched
    expect(arena.allocate(90 * KIB)).toBe(small)
    expect(arena.allocate(300 * KIB)).toBe(large)
    expect(arena.touched).toBe(before)
  })

  it('coalesces adjacent free chunks', () => {
    const arena = new Arena()
    const parts = [300 * KIB, 300 * KIB, 300 * KIB].map((bytes) => arena.allocate(bytes))
    for (const part of [parts[1]!, parts[0]!, parts[2]!]) arena.free(part)
    arena.allocate(900 * KIB)
    expect(arena.touched).toBe(900 * KIB)
  })

  it('does not split a chunk that is less than twice the requested size', () => {
    const arena = new Arena()
    const chunk = arena.allocate(MIB)
    arena.free(chunk)
    arena.allocate(600 * KIB)
    // The rest of the first region is wasted, so this allocation needs a new region.
    arena.allocate(300 * KIB)
    expect(arena.touched).toBe(MIB + 300 * KIB)
  })

  it('doubles the region size until the request fits', () => {
    const arena = new Arena()
    expect([MIB, 2 * MIB, 3 * MIB].map((bytes) => arena.allocate(bytes).size)).toEqual([
      MIB,
      2 * MIB,
      4 * MIB,
    ])
    expect(arena.allocate(20 * MIB).size).toBe(32 * MIB)
  })
})
