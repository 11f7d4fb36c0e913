// Runs a full campaign without Kubernetes, with a real hub, three training pods and an agent over TLS. The merged
// parameters must be bit-identical to a reference computed from the same rows.
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { runAgent } from '#edge-agent/fetcher/single-process.ts'
import { ENTRY } from '#edge-agent/testing/edge-process.ts'
import { type CompiledModel, LocalTrainer } from '#training/index.ts'
import { computeDigest } from '#util/digest.ts'
import { RELEASE } from '#federation/releases.ts'
import type { ModelVersion, PublishRequest } from '#federation/wire/generated/tributary.ts'
import { call } from '#hub/testing/clients.ts'
import { agentToken, operatorToken } from '#hub/testing/fakes.ts'

import { CAMPAIGN, LocalCampaign, MODEL, NODES, localRequest } from './testing/local-campaign.ts'

const ROUNDS = 3

let campaign: LocalCampaign

beforeEach(async () => {
  campaign = await LocalCampaign.begin({
    training: {
      loss: { type: 'MeanSquaredError' },
      optimizer: { type: 'SGD', momentum: 0.9 },
      batchSize: 8,
    },
    strategy: { type: 'FedAvg' },
  })
})

afterEach(async () => {
  await campaign.end()
})

async function publish(round: number): Promise<ModelVersion> {
  const { control } = campaign.clients
  const request = { modelUid: MODEL, campaign: CAMPAIGN, round }
  return await call<PublishRequest, ModelVersion>(
    control.publishVersion.bind(control),
    request,
    operatorToken,
  )
}

/** Reference FedAvg round: trains each node separately and averages the deltas, weighted by sample count. */
async function runReferenceRound(
  compiled: CompiledModel,
  parameters: Float32Array,
  round: number,
): Promise<Float32Array> {
  const trainer = await LocalTrainer.load(compiled)
  const sum = new Float64Array(parameters.length)
  let weight = 0
  for (const node of NODES) {
    const request = localRequest(node, round)
    const result = await trainer.trainEpochs({ ...request, parameters })
    const delta = result.parameters.map((value, index) => value - parameters[index]!)
    for (const [index, value] of delta.entries()) sum[index]! += value * request.samples.count
    weight += request.samples.count
  }
  await trainer.close()
  return Float32Array.from(sum, (value, index) => parameters[index]! + value / weight)
}

describe('a campaign on one machine', () => {
  it('matches reference FedAvg in every round and serves the published model', async () => {
    const pods = NODES.map(async (node) => await campaign.startPod(node))
    const compiled = await campaign.compileReference()
    let parameters: Float32Array = new Float32Array(compiled.initialParameters.slice().buffer)
    const losses: number[] = []
    for (let round = 1; round <= ROUNDS; round++) {
      const { current } = await campaign.finishRound(round)
      parameters = await runReferenceRound(compiled, parameters, round)
      expect(current).toMatchObject({ received: NODES.length, evaluations: NODES.length })
      expect(current?.parametersDigest).toBe(computeDigest(new Uint8Array(parameters.buffer)))
      losses.push(current?.metrics['loss'] ?? NaN)
    }
    expect(losses.at(-1)).toBeLessThan(losses[0]!)

    const version = await publish(ROUNDS)
    const answer = await predictOnAgent(version.digest)
    expect(answer).toMatchObject({ model_name: 'traffic', model_version: '2' })

    await campaign.apply(campaign.buildPlan(ROUNDS, { finished: true, finishedReason: 'Completed' }))
    expect(await Promise.all(pods)).toEqual(['Completed', 'Completed', 'Completed'])
  })

  it('produces bit-identical parameters when the hub and a pod restart during every round', async () => {
    const steady = NODES.slice(1).map(async (node) => await campaign.startPod(node))
    const compiled = await campaign.compileReference()
    let parameters: Float32Array = new Float32Array(compiled.initialParameters.slice().buffer)
    for (let round = 1; round <= ROUNDS; round++) {
      const { current } = await campaign.finishRoundWithRestarts(round)
      parameters = await runReferenceRound(compiled, parameters, round)
      expect(current?.parametersDigest).toBe(computeDigest(new Uint8Array(parameters.buffer)))
      expect(current?.received).toBe(NODES.length)
    }
    await campaign.apply(campaign.buildPlan(ROUNDS, { finished: true, finishedReason: 'Completed' }))
    expect(await Promise.all(steady)).toEqual(['Completed', 'Completed'])
  })
})

/** Starts an agent, waits until the hub reports the model as loaded, and sends one inference request. */
async function predictOnAgent(digest: string): Promise<unknown> {
  const listening = Promise.withResolvers<number>()
  campaign.running.push(
    runAgent({
      hub: campaign.endpoint(agentToken('edge-a')),
      keys: [campaign.hub.verificationKey],
      stateFolder: join(campaign.folder, 'agent'),
      port: 0,
      onListening: listening.resolve,
      threadEntry: ENTRY,
      softwareVersion: RELEASE,
      log: campaign.log.child({ agent: 'edge-a' }),
      random: Math.random,
      signal: campaign.stop.signal,
    }),
  )
  const loaded = async () => (await campaign.model()).agents.find(({ node }) => node === 'edge-a')?.digest
  await expect.poll(loaded).toBe(digest)
  const url = `http://127.0.0.1:${await listening.promise}/v2/models/traffic`
  const metadata = (await (await fetch(url)).json()) as { inputs: { name: string }[] }
  const inputs = [
    { name: metadata.inputs[0]?.name, shape: [1, 4], datatype: 'FP32', data: [[0.1, 0.2, 0.3, 0.4]] },
  ]
  const response = await fetch(`${url}/infer`, { method: 'POST', body: JSON.stringify({ inputs }) })
  expect(response.status).toBe(200)
  return await response.json()
}
