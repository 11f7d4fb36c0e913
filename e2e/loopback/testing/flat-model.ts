// The baseline for zoned campaigns: the same campaign without zones.
import { expect } from 'vitest'

import { relativeDistance } from '#e2e/faults/tiers/distance.ts'

import { type CampaignSettings, LocalCampaign, NODES } from './local-campaign.ts'

export const SETTINGS: CampaignSettings = {
  training: { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD', momentum: 0.9 }, batchSize: 8 },
  strategy: { type: 'FedAvg' },
}

/** Cached by round count. The campaign is deterministic, so the tests in a file can share it. */
const flatModels = new Map<number, Promise<Float32Array>>()

export async function flatModel(rounds = 1): Promise<Float32Array> {
  const known = flatModels.getOrInsertComputed(rounds, () => runFlatCampaign(rounds))
  return await known
}

async function runFlatCampaign(rounds: number): Promise<Float32Array> {
  const campaign = await LocalCampaign.begin(SETTINGS)
  try {
    for (const node of NODES) campaign.startPod(node).catch(() => undefined)
    return await runRounds(campaign, rounds)
  } finally {
    await campaign.end()
  }
}

export async function runRounds(campaign: LocalCampaign, rounds: number): Promise<Float32Array> {
  let digest = ''
  for (let round = 1; round <= rounds; round++) {
    digest = (await campaign.finishRound(round)).current?.parametersDigest ?? ''
  }
  return await campaign.parameters(digest)
}

/** Rounding errors accumulate over rounds, so values may differ by 1e-6 times the largest value. */
export function expectClose(actual: Float32Array, expected: Float32Array): void {
  expect(actual).toHaveLength(expected.length)
  expect(relativeDistance(expected, actual)).toBeLessThanOrEqual(1e-6)
}
