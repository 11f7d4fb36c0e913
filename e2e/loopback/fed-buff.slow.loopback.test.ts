// Runs FedBuff with three pods and a buffer of two, restarting the hub and a pod in every round. Arrival order is
// nondeterministic; hub/campaigns/fed-buff.loopback.test.ts forces stale updates.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { afterEach, describe, expect, it } from 'vitest'

import type { TransferConfigurationInput } from '#federation/codecs/configuration.ts'
import { LocalTrainer } from '#training/index.ts'
import { type CampaignState, RoundState_Phase } from '#federation/wire/generated/tributary.ts'

import { CodecChannel } from './testing/codec-channel.ts'
import { CAMPAIGN, LocalCampaign, NODES, localRequest } from './testing/local-campaign.ts'

const ROUNDS = 5
const BUFFER = 2
const [RESTARTED_NODE, ...STABLE_NODES] = NODES

interface Committed {
  readonly participant: string
  readonly trainedFrom: number
}

let campaign: LocalCampaign
afterEach(async () => {
  await campaign.end()
})

async function startRound(round: number): Promise<void> {
  const attempt = { round, attempt: 1, participants: [...NODES], minimumUpdates: BUFFER }
  const rest = { deadlineSeconds: 60, rounds: 10, population: NODES.length }
  await campaign.apply(campaign.buildPlan(round, { round: { ...attempt, ...rest } }))
}

/** Runs a round and returns the final state. Restarts one pod and the hub after the first update. */
async function runRoundWithRestarts(round: number): Promise<CampaignState> {
  const killed = new AbortController()
  const first = campaign.startPod(RESTARTED_NODE, killed.signal)
  await startRound(round)
  const received = async () => (await campaign.state()).current?.received
  await expect.poll(received).toBeGreaterThan(0)
  killed.abort(new Error('the pod is stopped'))
  await expect(first).rejects.toThrow('the pod is stopped')
  await campaign.hub.restart()
  const again = new AbortController()
  const second = campaign.startPod(RESTARTED_NODE, again.signal)
  const done = async () => {
    const { current } = await campaign.state()
    return [current?.round, current?.phase]
  }
  await expect.poll(done).toEqual([round, RoundState_Phase.DONE])
  again.abort(new Error('stopped'))
  await expect(second).rejects.toThrow('stopped')
  return campaign.state()
}

async function readCommittedUpdates(round: number): Promise<Committed[]> {
  const path = join(campaign.hub.directory, 'campaigns', CAMPAIGN, 'rounds', String(round), 'commit.json')
  return (JSON.parse(await readFile(path, 'utf8')) as { updates: Committed[] }).updates
}

/**
 * Reference implementation of the merge in the FedBuff paper. A stale update is based on the parameters of the round in
 * which its training started.
 */
class ReferenceFedBuff {
  readonly #trainer: LocalTrainer
  readonly #channel: CodecChannel
  /** The starting parameters of each round, indexed by round number. */
  readonly parameters: Float32Array[]

  constructor(trainer: LocalTrainer, transfer: TransferConfigurationInput, initial: Float32Array) {
    this.#trainer = trainer
    this.#channel = new CodecChannel(transfer, trainer)
    this.parameters = [new Float32Array(0), initial]
  }

  async merge(round: number, updates: readonly Committed[]): Promise<Float64Array> {
    const merged = Float64Array.from(this.parameters[round]!)
    for (const { participant, trainedFrom } of updates) {
      const parameters = this.parameters[trainedFrom]!
      const request = { ...localRequest(participant, trainedFrom), parameters, constants: {} }
      const { parameters: after } = await this.#trainer.trainEpochs(request)
      const change = Float64Array.from(after, (value, index) => value - parameters[index]!)
      const arrived = await this.#channel.transmit(participant, trainedFrom, change)
      const weight = 1 / Math.sqrt(1 + round - trainedFrom) / updates.length
      arrived.forEach((value, index) => (merged[index]! += weight * value))
    }
    return merged
  }
}

describe('a FedBuff campaign with restarts in every round', () => {
  it.each<{ name: string; transfer: TransferConfigurationInput }>([
    { name: 'in float32', transfer: {} },
    {
      name: 'in int8 with error feedback and delta downloads',
      transfer: { upload: { codec: { type: 'Int8' }, errorFeedback: true }, download: { type: 'Delta' } },
    },
  ])('merges each accepted update once with a staleness discount ($name)', async ({ transfer }) => {
    campaign = await LocalCampaign.begin({
      training: { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 8 },
      strategy: { type: 'FedBuff', bufferSize: BUFFER, maxStaleness: 3 },
      transfer,
    })
    for (const node of STABLE_NODES) campaign.startPod(node).catch(() => undefined)
    const compiled = await campaign.compileReference()
    const trainer = await LocalTrainer.load(compiled)
    const initial = new Float32Array(compiled.initialParameters.slice().buffer)
    const reference = new ReferenceFedBuff(trainer, transfer, initial)
    const counted: Committed[] = []
    for (let round = 1; round <= ROUNDS; round++) {
      const { current } = await runRoundWithRestarts(round)
      expect(current).toMatchObject({ received: BUFFER, wanted: BUFFER, evaluations: BUFFER })
      const updates = await readCommittedUpdates(round)
      const wanted = await reference.merge(round, updates)
      const merged = await campaign.parameters(current?.parametersDigest ?? '')
      const largest = merged.reduce((most, value, i) => Math.max(most, Math.abs(value - wanted[i]!)), 0)
      expect(largest).toBeLessThan(1e-5)
      reference.parameters.push(merged)
      counted.push(...updates)
      for (const { trainedFrom } of updates) expect(round - trainedFrom).toBeLessThanOrEqual(3)
    }
    expect(new Set(counted.map(({ participant, trainedFrom }) => `${participant} ${trainedFrom}`)).size).toBe(
      ROUNDS * BUFFER,
    )
    await trainer.close()
  })
})
