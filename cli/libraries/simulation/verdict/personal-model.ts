// Rebuilds a node's personal model, which a pod deletes when its campaign ends. Training is deterministic, so the
// node's own code gives the same model again from the same graphs, samples and global parameters.
import type { GraphFiles } from '#edge-agent/trainer/jobs.ts'
import { loadTrainers } from '#edge-agent/trainer/onnx/load-trainers.ts'
import { trainLocally } from '#edge-agent/trainer/onnx/local-training.ts'
import {
  type ClientVectors,
  getPersonalParameters,
  trainPersonalModel,
} from '#edge-agent/trainer/onnx/personalization.ts'
import type { RoundStart } from '#local/merge-log.ts'
import type { SampleSource } from '#training/index.ts'
import type { FeatureCache } from '#training/runtime/features/feature-cache.ts'

export interface PersonalSettings {
  readonly graphs: GraphFiles
  readonly starts: ReadonlyMap<number, RoundStart>
  /** The round that the campaign ended with. */
  readonly lastRound: number
  /** URL of the entry module for data-parallel shard threads. */
  readonly shardEntry: string
}

interface Replay {
  readonly rounds: readonly { readonly round: number; readonly learningRate: number; readonly seed: number }[]
  readonly samples: SampleSource
  readonly epochs: number
  /** The campaign's result. */
  readonly global: Float32Array
  readonly featureCache: FeatureCache
  readonly signal: AbortSignal
}

/** Returns the parameters in the order of the campaign's graphs. */
export async function rebuildPersonalModel(
  { graphs, starts, lastRound, shardEntry }: PersonalSettings,
  { rounds, global, featureCache, ...training }: Replay,
): Promise<Float32Array> {
  const trial = { ...training, parameters: global, learningRate: 0 }
  const trainers = await loadTrainers({ graphs }, trial, { shardEntry }, featureCache)
  const { shared, personal } = trainers
  try {
    let state: ClientVectors = {}
    for (const { round, ...own } of rounds.filter(({ round }) => round <= lastRound)) {
      const start = starts.get(round)
      if (!start) throw new Error(`the global model of round ${round} was not recorded`)
      const request = { ...training, ...own, ...start, state }
      // Ditto's personal model does not depend on the node's update.
      state = personal
        ? await trainPersonalModel(personal, request, state)
        : (await trainLocally(trainers, request)).state
    }
    return getPersonalParameters(shared.manifest, global, state)
  } finally {
    await shared.close()
    await personal?.close()
  }
}
