// Tests parameter deltas for downloads: which deltas the hub offers to pods, and how quantization affects a merge. A
// round must continue even if no delta can be computed.
import { readFile } from 'node:fs/promises'
import { afterEach, describe, expect, it } from 'vitest'
import { RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import type { ModelCompiler, QuantizeParts } from '#federation/coordinator/compiler.ts'
import { computeDigest } from '#util/digest.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { floats, patch } from '../testing/clients.ts'
import { podToken, tinyCompiler } from '../testing/fakes.ts'
import { Scenario } from '../testing/scenario.ts'

let scenario: Scenario
afterEach(async () => scenario.stop())

const DELTA = Buffer.of(1, 2, 3)

/** Runs a one-node campaign for `rounds` rounds. The last round is merged and awaits evaluation. */
async function runRounds(compiler: Partial<ModelCompiler>, type: string, rounds = 1) {
  scenario = await Scenario.start({ compiler: { ...tinyCompiler, ...compiler } })
  await scenario.modelReady()
  const { training } = campaignPlan()
  if (!training) throw new Error('unreachable')
  const alone = { attempt: 1, participants: ['a'], minimumUpdates: 1, deadlineSeconds: 60 }
  const plan = {
    training: { ...training, transfer: JSON.stringify({ download: { type } }) },
    round: { round: 1, ...alone, rounds: 3, population: 2 },
  }
  await scenario.applyCampaign(plan)
  const a = scenario.participant('a')
  const first = await a.waitFor('train')
  for (let round = 1; round < rounds; round++) {
    await trainRound(round)
    await a.waitFor('evaluate', round)
    await scenario.evaluate(a, round, { loss: 1 })
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await scenario.applyCampaign({ ...plan, round: { ...plan.round, round: round + 1 } })
  }
  await trainRound(rounds)

  async function trainRound(round: number): Promise<void> {
    await a.waitFor('train', round)
    const update = await scenario.buildUpdate(a, 'a', floats(1, 2, 3, 4))
    expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
  }
  return { a, plan, first, evaluate: await a.waitFor('evaluate', rounds) }
}

describe('parameter deltas', () => {
  it("offers pods a delta from the round's initial parameters, both for evaluation and for the next round", async () => {
    const delta = async () => Promise.resolve(DELTA)
    const { a, plan, first, evaluate } = await runRounds({ delta }, 'Delta')
    expect(first.deltas).toEqual([])
    expect(evaluate.deltas).toMatchObject([{ baseDigest: first.parameters?.digest }])
    const digest = evaluate.deltas[0]?.blob?.digest ?? ''
    expect((await scenario.blob(digest, podToken('a'))).body).toEqual(DELTA)
    await scenario.evaluate(a, 1, { loss: 1 })
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await scenario.applyCampaign({ ...plan, round: { ...plan.round, round: 2 } })
    expect((await a.waitFor('train', 2)).deltas).toEqual(evaluate.deltas)
  })

  it.each([
    { name: 'computing it fails', delta: async () => Promise.reject(new RangeError('lengths differ')) },
    { name: 'it is no smaller than the parameters', delta: async () => Promise.resolve(Buffer.alloc(16)) },
  ])('continues without a delta ($name)', async ({ delta }) => {
    const { evaluate } = await runRounds({ delta }, 'Delta')
    expect(evaluate.deltas).toEqual([])
    expect((await scenario.campaign()).failureReason).toBe('')
  })

  it('computes no delta unless the campaign enables deltas', async () => {
    const { evaluate } = await runRounds({ delta: async () => Promise.resolve(DELTA) }, 'Full')
    expect(evaluate.deltas).toEqual([])
  })

  it('offers a chain of deltas as long as the chain is smaller than a full download', async () => {
    const ofSize = (size: number) => async () => Promise.resolve(Buffer.alloc(size))
    const { evaluate, first } = await runRounds({ delta: ofSize(7) }, 'Delta', 2)
    expect(evaluate.deltas.map(({ blob }) => blob?.size)).toEqual([7, 7])
    expect(evaluate.deltas[1]?.baseDigest).toBe(first.parameters?.digest)
    await scenario.stop()
    const { evaluate: longer } = await runRounds({ delta: ofSize(8) }, 'Delta', 2)
    expect(longer.deltas.map(({ blob }) => blob?.size)).toEqual([8])
  })
})

describe('quantized downloads', () => {
  it('starts the next round from the quantized parameters and carries the residual forward', async () => {
    const calls: (Pick<QuantizeParts, 'type' | 'seed'> & { base: Buffer; carry: Buffer | undefined })[] = []
    const carry = floats(0.5, 0, 0, 0)
    const rounded = [floats(9, 9, 9, 9), floats(8, 8, 8, 8)]
    const quantize: ModelCompiler['quantize'] = async ({ type, seed, base, carry: carried }) => {
      const found = carried === undefined ? undefined : await readFile(carried)
      calls.push({ type, seed, base: await readFile(base), carry: found })
      return Promise.resolve({ parameters: rounded[calls.length - 1]!, delta: DELTA, carry })
    }
    const { evaluate } = await runRounds({ quantize }, 'Int4', 2)
    expect(evaluate.parameters?.digest).toBe(computeDigest(rounded[1]!))
    expect(calls.map(({ type }) => type)).toEqual(['Int4', 'Int4'])
    expect(calls[0]?.carry).toBeUndefined()
    // Round 2 was quantized against round 1's quantized parameters, with round 1's residual.
    expect(calls[1]?.base).toEqual(rounded[0])
    expect(calls[1]?.carry).toEqual(carry)
    expect(calls[0]?.seed).not.toBe(calls[1]?.seed)
  })

  it('falls back to unquantized parameters and keeps the residual if quantization fails', async () => {
    const carry = floats(0.5, 0, 0, 0)
    const carried: (Buffer | undefined)[] = []
    const quantize: ModelCompiler['quantize'] = async (parts) => {
      carried.push(parts.carry === undefined ? undefined : await readFile(parts.carry))
      if (carried.length === 2) throw new RangeError('value 3 is Infinity')
      return { parameters: floats(9, 9, 9, 9), delta: DELTA, carry }
    }
    const { evaluate } = await runRounds({ quantize }, 'Int8', 3)
    expect(carried).toEqual([undefined, carry, carry])
    expect(evaluate.deltas).toHaveLength(1)
    expect((await scenario.campaign()).failureReason).toBe('')
  })
})
