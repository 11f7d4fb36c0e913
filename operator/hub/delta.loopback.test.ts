// Parameter deltas for downloads: which deltas pods are offered, how quantization affects a merge, and that a round
// continues when no delta can be computed.
import { readFile } from 'node:fs/promises'
import { afterEach, describe, expect, it } from 'vitest'
import { RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import type { ModelCompiler, QuantizeParts } from '#federation/coordinator/compiler.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { floats, patch } from './testing/clients.ts'
import { podToken, tinyCompiler } from './testing/fakes.ts'
import { Story } from './testing/story.ts'

let story: Story
afterEach(async () => story.end())

const DELTA = Buffer.of(1, 2, 3)

/** Runs a one-node campaign for `rounds` rounds. The last round is merged and awaits evaluation. */
async function mergedRounds(compiler: Partial<ModelCompiler>, type: string, rounds = 1) {
  story = await Story.begin({ compiler: { ...tinyCompiler, ...compiler } })
  await story.modelReady()
  const { training } = campaignPlan()
  if (!training) throw new Error('unreachable')
  const alone = { attempt: 1, participants: ['a'], minimumUpdates: 1, deadlineSeconds: 60 }
  const plan = {
    training: { ...training, transfer: JSON.stringify({ download: { type } }) },
    round: { round: 1, ...alone, rounds: 3, population: 2 },
  }
  await story.applyCampaign(plan)
  const a = story.participant('a')
  const first = await a.told('train')
  for (let round = 1; round < rounds; round++) {
    await trained(round)
    await a.told('evaluate', round)
    await story.evaluate(a, round, { loss: 1 })
    await story.phase(RoundState_Phase.DONE)
    await story.applyCampaign({ ...plan, round: { ...plan.round, round: round + 1 } })
  }
  await trained(rounds)

  async function trained(round: number): Promise<void> {
    await a.told('train', round)
    const update = await story.updateOf(a, 'a', floats(1, 2, 3, 4))
    expect((await patch(story.endpoint, update, { token: podToken('a') })).status).toBe(201)
  }
  return { a, plan, first, evaluate: await a.told('evaluate', rounds) }
}

describe('parameter deltas', () => {
  it("offers pods a delta from the round's initial parameters, for evaluation and for the next round", async () => {
    const delta = async () => Promise.resolve(DELTA)
    const { a, plan, first, evaluate } = await mergedRounds({ delta }, 'Delta')
    expect(first.deltas).toEqual([])
    expect(evaluate.deltas).toMatchObject([{ baseDigest: first.parameters?.digest }])
    const digest = evaluate.deltas[0]?.blob?.digest ?? ''
    expect((await story.blob(digest, podToken('a'))).body).toEqual(DELTA)
    await story.evaluate(a, 1, { loss: 1 })
    await story.phase(RoundState_Phase.DONE)
    await story.applyCampaign({ ...plan, round: { ...plan.round, round: 2 } })
    expect((await a.told('train', 2)).deltas).toEqual(evaluate.deltas)
  })

  it.each([
    { name: 'computing it fails', delta: async () => Promise.reject(new RangeError('lengths differ')) },
    { name: 'it is no smaller than the parameters', delta: async () => Promise.resolve(Buffer.alloc(16)) },
  ])('continues without a delta when $name', async ({ delta }) => {
    const { evaluate } = await mergedRounds({ delta }, 'Delta')
    expect(evaluate.deltas).toEqual([])
    expect((await story.campaign()).failureReason).toBe('')
  })

  it('computes no delta unless the campaign enables deltas', async () => {
    const { evaluate } = await mergedRounds({ delta: async () => Promise.resolve(DELTA) }, 'Full')
    expect(evaluate.deltas).toEqual([])
  })

  it('offers a chain of deltas from older parameters while it is smaller than a full download', async () => {
    const ofSize = (size: number) => async () => Promise.resolve(Buffer.alloc(size))
    const { evaluate, first } = await mergedRounds({ delta: ofSize(7) }, 'Delta', 2)
    expect(evaluate.deltas.map(({ blob }) => blob?.size)).toEqual([7, 7])
    expect(evaluate.deltas[1]?.baseDigest).toBe(first.parameters?.digest)
    await story.end()
    const { evaluate: longer } = await mergedRounds({ delta: ofSize(8) }, 'Delta', 2)
    expect(longer.deltas.map(({ blob }) => blob?.size)).toEqual([8])
  })
})

describe('quantized downloads', () => {
  it('starts the next round from the quantized parameters and carries the residual forward', async () => {
    const asked: (Pick<QuantizeParts, 'type' | 'seed'> & { base: Buffer; carry: Buffer | undefined })[] = []
    const [carry, rounded] = [floats(0.5, 0, 0, 0), [floats(9, 9, 9, 9), floats(8, 8, 8, 8)]]
    const quantize: ModelCompiler['quantize'] = async ({ type, seed, base, carry: carried }) => {
      const found = carried === undefined ? undefined : await readFile(carried)
      asked.push({ type, seed, base: await readFile(base), carry: found })
      return Promise.resolve({ parameters: rounded[asked.length - 1]!, delta: DELTA, carry })
    }
    const { evaluate } = await mergedRounds({ quantize }, 'Int4', 2)
    expect(evaluate.parameters?.digest).toBe(digestOf(rounded[1]!))
    expect(asked.map(({ type }) => type)).toEqual(['Int4', 'Int4'])
    expect(asked[0]?.carry).toBeUndefined()
    // Round 2 was quantized against round 1's quantized parameters, with round 1's residual.
    expect(asked[1]?.base).toEqual(rounded[0])
    expect(asked[1]?.carry).toEqual(carry)
    expect(asked[0]?.seed).not.toBe(asked[1]?.seed)
  })

  it('continues with unquantized parameters and keeps the residual when quantization fails', async () => {
    const carry = floats(0.5, 0, 0, 0)
    const carried: (Buffer | undefined)[] = []
    const quantize: ModelCompiler['quantize'] = async (parts) => {
      carried.push(parts.carry === undefined ? undefined : await readFile(parts.carry))
      if (carried.length === 2) throw new RangeError('value 3 is Infinity')
      return { parameters: floats(9, 9, 9, 9), delta: DELTA, carry }
    }
    const { evaluate } = await mergedRounds({ quantize }, 'Int8', 3)
    expect(carried).toEqual([undefined, carry, carry])
    expect(evaluate.deltas).toHaveLength(1)
    expect((await story.campaign()).failureReason).toBe('')
  })
})
