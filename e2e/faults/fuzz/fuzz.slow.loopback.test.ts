// A short run of the fuzzer; `make faults` has the long one.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { HUB_TARGETS } from './hub-targets.ts'
import { FuzzedHub } from './hub.ts'
import { PARSERS } from './parsers.ts'
import { fuzz } from './target.ts'

const SEED = 1

let hub: FuzzedHub
beforeAll(async () => {
  hub = await FuzzedHub.start()
})
afterAll(async () => hub.scenario.stop())

it.each(Object.entries(PARSERS))(
  '%s are rejected or safe to use, however they are damaged',
  async (_, target) => {
    const { accepted, rejected, failures } = await fuzz(target, 500, SEED)
    expect(failures).toEqual([])
    // Otherwise the damage is too slight or too heavy to test anything.
    expect(Math.min(accepted, rejected)).toBeGreaterThan(0)
  },
)

it.each(Object.entries(HUB_TARGETS))(
  'a hub ends its round despite damaged messages from %s',
  async (_, target) => {
    const { failures } = await fuzz(async (mutator) => target(hub, mutator), 6, SEED)
    expect(failures).toEqual([])
  },
)
