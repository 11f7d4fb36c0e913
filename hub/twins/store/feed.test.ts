import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { makeTwin } from '../testing/fixtures.ts'
import { MAX_REMOVALS, TwinFeed } from './feed.ts'
import { type Twin, toTwinId } from './twin.ts'

const Step = fc.record({
  kind: fc.constantFrom('set', 'set', 'remove', 'read', 'list', 'churn'),
  index: fc.nat(11),
})

/** The name of one profile is a prefix of the other's. */
const twinAt = (index: number, version: number): Twin => ({
  ...makeTwin(index, version),
  profile: index % 2 === 0 ? 'road' : 'road-side',
})

it('gives pages and a reader of any speed the current twins, whatever changes in between', async () => {
  const property = fc.property(fc.array(Step, { maxLength: 60, size: 'max' }), (steps) => {
    const feed = new TwinFeed()
    const truth = new Map<string, Twin>()
    const copy = new Map<string, Twin>()
    let position = 0
    let version = 0
    const read = (limit: number) => {
      for (const change of feed.readChanges(undefined, position, limit).changes) {
        position = change.revision
        if ('twin' in change) copy.set(toTwinId(change.twin), change.twin)
        else copy.delete(toTwinId(change.removed))
      }
    }
    for (const { kind, index } of steps) {
      const twin = twinAt(index, (version += 1))
      if (kind === 'read') read(2)
      else if (kind === 'list') {
        const ids = [...truth.keys()].filter((id) => id.startsWith('road/') && id > toTwinId(twin)).sort()
        expect(feed.list('road/', toTwinId(twin), 3)).toEqual(ids.slice(0, 3).map((id) => truth.get(id)))
      } else if (kind === 'remove') {
        if (truth.delete(toTwinId(twin))) feed.remove(twin)
      } else {
        // Enough changes make the feed compact its log.
        for (let count = kind === 'churn' ? 300 : 1; count > 0; count -= 1) feed.set(twin)
        truth.set(toTwinId(twin), twin)
      }
    }
    read(Infinity)
    expect(copy).toEqual(truth)
    expect(feed.readChanges(undefined, 0, Infinity).changes.length).toBeLessThanOrEqual(12)
  })
  await fc.assert(property, { numRuns: 60 })
})

it('forgets the oldest removals, and says up to which revision', () => {
  const feed = new TwinFeed()
  for (let index = 0; index <= MAX_REMOVALS; index += 1) {
    feed.set(makeTwin(index))
    feed.remove(makeTwin(index))
  }
  const { changes, forgottenRevision } = feed.readChanges(undefined, 0, Infinity)
  expect(changes.length).toBeLessThan(MAX_REMOVALS)
  expect(changes[0]?.revision).toBe(forgottenRevision + 2)
  feed.set(makeTwin(0))
  expect(feed.list('', '', 10)).toEqual([makeTwin(0)])
})
