import { describe, expect, it } from 'vitest'
import { addressBlock, blockCount, overlapsBlock, nodeAddress, podRange } from './addresses.ts'
import { maxNodes } from '../topology.ts'

const blocks = Array.from({ length: blockCount }, (_, index) => addressBlock(index))
const first = blocks[0]!

describe('addressBlock', () => {
  it("gives every node a unique address and pod range inside its cluster's block", () => {
    const addresses = blocks.flatMap((block) =>
      Array.from({ length: maxNodes }, (_, node) => [nodeAddress(block, node), podRange(block, node)]),
    )
    const all = addresses.flat()
    expect(new Set(all).size).toBe(all.length)
    for (const [index, range] of all.entries()) {
      const block = blocks[Math.floor(index / (2 * maxNodes))]!
      expect([range, overlapsBlock(range, block)]).toEqual([range, true])
    }
  })

  it('keeps the Service range separate from every pod range', () => {
    const ranges = Array.from({ length: maxNodes }, (_, node) => podRange(first, node))
    const overlapping = ranges.filter((range) => overlapsBlock(range, { ...first, range: first.services }))
    expect(overlapping).toEqual([])
    expect(overlapsBlock(first.kubernetesService, { ...first, range: first.services })).toBe(true)
  })

  it.each([-1, blockCount, 0.5])('rejects the block index %d', (index) => {
    expect(() => addressBlock(index)).toThrow(/blocks 0 to 15/)
  })
})

describe('overlapsBlock', () => {
  it.each([
    { name: 'the block itself', route: '10.89.0.0/20', want: true },
    { name: 'an address inside the block', route: '10.89.15.255', want: true },
    { name: 'the enclosing /16 range', route: '10.89.0.0/16', want: true },
    { name: 'the next block', route: '10.89.16.0/20', want: false },
    { name: 'another network', route: '192.168.0.0/16', want: false },
    { name: 'a catch-all /8 route', route: '10.0.0.0/8', want: false },
  ])('returns $want for $name', ({ route, want }) => {
    expect(overlapsBlock(route, first)).toBe(want)
  })
})
