import { expect, it } from 'vitest'

import { measureJson } from './json-size.ts'
import { RequestBudget } from './request-budget.ts'

const MIB = 2 ** 20

/** Simulates a process with a memory limit of 512 MiB, of which 448 MiB are usable. */
function start(usedMib = 48) {
  const process = { usedMib, garbageMib: 0 }
  const budget = new RequestBudget(512 * MIB, {
    usedBytes: () => (process.usedMib + process.garbageMib) * MIB,
    heap: () => ({ limitBytes: 200 * MIB, usedBytes: 0 }),
    collect: () => (process.garbageMib = 0),
  })
  const reserve = (mebibytes: number, heapMib = 0) => {
    try {
      budget.open().add(mebibytes * MIB, heapMib * MIB)
      return 200
    } catch (error) {
      return (error as { status: number }).status
    }
  }
  return { process, budget, reserve }
}

it.each([
  { name: 'a request that fits', sizes: [400], want: [200] },
  { name: 'a request that can never fit', sizes: [401], want: [413] },
  { name: 'a request that competes with another', sizes: [300, 101, 100], want: [200, 503, 200] },
  { name: 'a small request while large ones hold all memory', sizes: [400, 0.5, 0.6], want: [200, 200, 503] },
  { name: 'a small request while models hold all memory', used: 500, sizes: [0.5, 1], want: [200, 413] },
  { name: 'a request that exceeds the heap limit', sizes: [300], heap: 201, want: [413] },
])('returns the right status for $name', ({ used, sizes, heap, want }) => {
  const { reserve } = start(used)
  expect(sizes.map((size) => reserve(size, heap))).toEqual(want)
})

it('limits the total size of small requests', () => {
  const { reserve } = start(500)
  const statuses = Array.from({ length: 40 }, () => reserve(0.5))
  expect([statuses.lastIndexOf(200), statuses.at(-1)]).toEqual([31, 503])
})

it('collects garbage before it rejects a request', () => {
  const { process, reserve } = start()
  process.garbageMib = 300
  expect(reserve(200)).toBe(200)
})

it('gives a model load priority over new large requests', async () => {
  const { budget, reserve } = start()
  const earlier = budget.open()
  earlier.add(300 * MIB)
  const loading = budget.whileLoading(200 * MIB, async () => Promise.resolve(budget.reservedBytes))
  expect(reserve(50)).toBe(503)
  earlier.shrinkTo(0)
  expect(await loading).toBe(0)
  expect(reserve(400)).toBe(200)
})

it("counts a replaced version's memory as free once that version is unloaded", async () => {
  const { process, budget } = start()
  await budget.whileLoading(0, async () => Promise.resolve((process.usedMib = 348)))
  const assertPossible = () => budget.open().assertPossible(200 * MIB)
  expect(assertPossible).toThrow('the limit is 100 MiB')
  process.usedMib = 198
  expect(assertPossible).not.toThrow()
})

it('does not call a request too large because of the garbage of a model load', async () => {
  const { process, budget } = start()
  process.garbageMib = 400
  await budget.whileLoading(100 * MIB, async () => Promise.resolve((process.garbageMib = 200)))
  expect(() => budget.open().assertPossible(400 * MIB)).not.toThrow()
  expect(() => budget.open().assertPossible(401 * MIB)).toThrow('the limit is 400 MiB')
})

it('does not call a request too large because another one was running during a model load', async () => {
  const { process, budget, reserve } = start()
  const earlier = budget.open()
  earlier.add(100 * MIB)
  process.usedMib += 100
  await budget.whileLoading(0, async () => Promise.resolve())
  expect([reserve(400), reserve(401)]).toEqual([503, 413])
  earlier.shrinkTo(0)
  process.usedMib -= 100
  expect(reserve(400)).toBe(200)
})

it.each([
  { json: '{"a":[[1]]} rest', want: { end: 11, depth: 3, isClosed: true } },
  { json: '{"a":"[[\\"[{"}', want: { end: 14, depth: 1, isClosed: true } },
  { json: '[[[', want: { end: 3, depth: 3, isClosed: false } },
  { json: '"open\\', want: { end: 6, depth: 0, isClosed: false } },
])('measures $json', ({ json, want }) => {
  expect(measureJson(Buffer.from(json))).toMatchObject(want)
})
