// Tests clipping and capped weights on a real hub.
import { afterEach, describe, expect, it } from 'vitest'
import { encodeUpdate } from '#federation/codecs/codec.ts'
import { BIASED, CODECS, UploadCodec } from '#federation/codecs/configuration.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { tierNode } from '#federation/coordinator/testing/plans.ts'
import {
  adaptiveClipping,
  fixedClipping,
  protectedTraining,
} from '#federation/coordinator/testing/protection.ts'
import { LateUpdates, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { HubOptions } from '../options.ts'
import { floats } from '../testing/clients.ts'
import { sumUpdates, TestEdgeController } from '../testing/edge-controller.ts'
import { tinyCompiler } from '../testing/fakes.ts'
import { FLEET, ProtectedFleet } from '../testing/protected-fleet.ts'
import { Scenario, until } from '../testing/scenario.ts'

let scenario: Scenario
afterEach(async () => scenario.stop())

async function start(
  settings: ConstructorParameters<typeof ProtectedFleet>[1],
  options: Partial<HubOptions> = {},
): Promise<ProtectedFleet> {
  scenario = await Scenario.start(options)
  await scenario.modelReady()
  return new ProtectedFleet(scenario, settings)
}

const near = (...values: number[]): unknown[] => values.map((value): unknown => expect.closeTo(value, 5))

/** The last two of the four parameters are running state. */
const withRunningState: Partial<HubOptions> = {
  compiler: {
    ...tinyCompiler,
    compile: async (...parts) => ({
      ...(await tinyCompiler.compile(...parts)),
      trainableCount: 2,
      tensors: [true, false].map((trainable) => ({ shape: [2], trainable })),
    }),
  },
}

describe('the hub', () => {
  it('clips large updates, caps weights, and counts both', async () => {
    const fleet = await start({ training: protectedTraining({ ...fixedClipping(5), maxSamples: 2 }) })
    await fleet.plan()
    await fleet.send('a', floats(3, 4, 0, 0), { samples: 1 })
    await fleet.send('b', floats(0, 0, 1, 0), { samples: 2 })
    await fleet.send('c', floats(0, 0, 0, -3e38), { samples: 1e9 })
    expect(await fleet.merged()).toEqual(near(3 / 5, 4 / 5, 2 / 5, -10 / 5))
    const { current, supportsProtection } = await scenario.campaign()
    expect([current?.clipping, supportsProtection]).toEqual([{ norm: 5, clipped: 1, capped: 1 }, true])
  })

  it.each(Object.keys(CODECS))('clips what a %s update decodes to', async (type) => {
    const codec = UploadCodec.parse({ type })
    const upload = { codec, errorFeedback: BIASED.includes(type) }
    const fleet = await start({ training: protectedTraining(fixedClipping(2), { upload }) })
    await fleet.plan({ participants: ['a'] })
    const layout = updateLayout([{ shape: [4], trainable: true }])
    await fleet.send('a', encodeUpdate(Float32Array.of(900, -7000, 31, 5000), layout, codec, 1))
    expect(Math.hypot(...(await fleet.merged()))).toBeCloseTo(2, 5)
  })

  it('clips running state together with the trained values', async () => {
    const fleet = await start({ training: protectedTraining(fixedClipping(5)) }, withRunningState)
    await fleet.plan({ participants: ['a'] })
    await fleet.send('a', floats(0, 0, 3e9, 4e9))
    expect(await fleet.merged()).toEqual(near(0, 0, 3, 4))
  })

  it('adapts the norm from round to round, and keeps it across attempts and restarts', async () => {
    const fleet = await start({ training: protectedTraining(adaptiveClipping(1)) })
    await fleet.plan()
    for (const node of FLEET) await fleet.send(node, floats(node === 'a' ? 0.5 : 9, 0, 0, 0))
    await fleet.finish()
    await fleet.restart()
    await fleet.plan({ round: 2 })
    await fleet.send('a', floats(0, 9, 0, 0))
    await fleet.plan({ round: 2, attempt: 2, participants: ['a'] })
    const norm = Math.exp(-0.5 * (1 / 3 - 0.5))
    expect(await fleet.merged()).toEqual(near(2.5 / 3, norm, 0, 0))
  })

  it('clips a late update to the norm of the round that it was trained from', async () => {
    let aheadMs = 0
    const settings = { training: protectedTraining(adaptiveClipping(1)), lateUpdates: LateUpdates.CARRY }
    const fleet = await start(settings, { clock: { now: () => Date.now() + aheadMs } })
    await fleet.plan({ participants: ['a', 'b'] })
    const late = await fleet.prepare('b', floats(0, 9, 0, 0))
    await fleet.send('a', floats(9, 0, 0, 0))
    aheadMs = 61_000
    await fleet.plan({ participants: ['a', 'b'], rounds: 4 })
    await fleet.finish(['a'])
    await fleet.upload(late)
    await fleet.plan({ round: 2, participants: ['a'] })
    await until(async () => (await scenario.campaign()).current?.round === 2)
    await fleet.send('a', floats(0, 0, 9, 0))
    expect(await fleet.merged()).toEqual(near(1, 1 / 2, Math.exp(0.25) / 2, 0))
  })

  it('rejects clipping with a strategy that is not a mean', async () => {
    const fleet = await start({
      training: protectedTraining(fixedClipping(1), { strategy: '{"type":"Median"}' }),
    })
    await expect(fleet.plan()).rejects.toThrow('Median is not a plain sample-weighted mean')
  })
})

describe('with an edge controller', () => {
  const settings = {
    training: protectedTraining({ ...fixedClipping(5), maxSamples: 2 }),
    tiers: [tierNode('east', ['a', 'b'])],
  }

  it.each([
    { title: 'merges a clipped sum unchanged', last: -5, merged: [1, 4 / 3, 0, -10 / 3] },
    { title: 'scales down a sum that was not clipped', last: -5e20, merged: [0, 0, 0, -5] },
  ])('the hub $title', async ({ last, merged }) => {
    const fleet = await start(settings)
    await fleet.plan({ participants: ['a', 'b'] })
    const controller = new TestEdgeController(scenario, 'east')
    const { basis } = await controller.waitFor(({ basis }) => basis !== undefined)
    expect(basis?.clippingNorm).toBe(5)
    const { members, bytes } = sumUpdates([
      { node: 'a', samples: 1, values: [3, 4, 0, 0] },
      { node: 'b', samples: 2, values: [0, 0, 0, last] },
    ])
    const claimed = members.map((member) => ({
      ...member,
      ...(member.node === 'a' ? { norm: 5 } : { norm: 50, samples: 99 }),
    }))
    await controller.patch({ members: claimed, bytes }, (await controller.offer(claimed)).offerDigest)
    const { current } = await scenario.waitForPhase(Phase.EVALUATING)
    expect(await fleet.merged()).toEqual(near(...merged))
    expect(current?.clipping).toEqual({ norm: 5, clipped: 1, capped: 1 })
  })
})
