import { describe, expect, it } from 'vitest'
import { inMemory, type OpenReader } from '#federation/aggregation/reader.ts'
import { rebaseRunningState } from './running-state.ts'

// Three trainable values, three values of running state, and one extra section.
const UPDATE = Float32Array.of(1, 2, 3, -0.75, 0, 0.5, 7)
const from = inMemory(Float32Array.of(10, 10, 10, 1, 1, 1))
const into = inMemory(Float32Array.of(20, 20, 20, 0.25, 0.5, 4))
const running = { start: 3, end: 6 }

describe('rebaseRunningState', () => {
  it.each([
    { name: 'read in one piece', slices: [7] },
    { name: 'read in slices that split the running state', slices: [2, 2, 1, 2] },
  ])('rebases only the running state ($name)', async ({ slices }) => {
    const reader = await rebaseRunningState(inMemory(UPDATE), { from, into, running })()
    const got: number[] = []
    for (const length of slices) {
      const values = new Float32Array(length)
      await reader.read(got.length, values)
      got.push(...values)
    }
    // Adding the rebased changes to the newer parameters gives the node's values: 0.25, 1 and 1.5.
    expect(got).toEqual([1, 2, 3, 0, 0.5, -2.5, 7])
    expect(reader.length).toBe(7)
  })

  it('allows direct file reads only when there is no running state', async () => {
    const inFile: OpenReader = async () => ({
      ...(await inMemory(UPDATE)()),
      file: { descriptor: 3, offset: 0 },
    })
    const bases = { from, into, running }
    const changed = await rebaseRunningState(inFile, bases)()
    expect([changed.file, changed.values]).toEqual([undefined, undefined])
    const none = rebaseRunningState(inFile, { ...bases, running: { start: 6, end: 6 } })
    expect((await none()).file).toEqual({ descriptor: 3, offset: 0 })
  })
})
