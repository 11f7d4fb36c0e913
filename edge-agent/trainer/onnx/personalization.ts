// A node can keep some parameters to itself (LocalParameters) or train a whole personal model (Ditto). Both start from
// the global model. Both are part of the client state, so they change only when an update is accepted.
import { concat } from '#util/typed-arrays.ts'
import type { LocalTrainer, TrainRequest, TrainingManifest } from '#training/index.ts'
import { localRanges } from '#training/local-ranges.ts'

import { LOCAL_PARAMETERS, PERSONAL_MODEL } from './state-keys.ts'

/** Vectors that a node keeps between rounds, by name. */
export type ClientVectors = Readonly<Record<string, Float32Array>>

export function withLocalParameters(
  manifest: TrainingManifest,
  global: Float32Array,
  state: ClientVectors,
): Float32Array {
  const local = state[LOCAL_PARAMETERS]
  if (!local) return global
  const ranges = localRanges(manifest)
  const length = ranges.reduce((sum, { start, end }) => sum + end - start, 0)
  if (local.length !== length) {
    throw new RangeError(`the node stored ${local.length} local parameter values; the graphs have ${length}`)
  }
  const parameters = global.slice()
  let taken = 0
  for (const { start, end } of ranges) {
    parameters.set(local.subarray(taken, (taken += end - start)), start)
  }
  return parameters
}

export function extractLocalParameters(manifest: TrainingManifest, trained: Float32Array): ClientVectors {
  const parts = localRanges(manifest).map(({ start, end }) => trained.subarray(start, end))
  if (parts.length === 0) return {}
  return { [LOCAL_PARAMETERS]: concat(parts, (length) => new Float32Array(length)) }
}

/** Returns the personal model's parameters, if any, or else the global parameters merged with the local ones. */
export function getPersonalParameters(
  manifest: TrainingManifest,
  global: Float32Array,
  state: ClientVectors,
): Float32Array {
  return state[PERSONAL_MODEL] ?? withLocalParameters(manifest, global, state)
}

/** One round of Ditto: continues training the personal model, regularized toward the round's global parameters. */
export async function trainPersonalModel(
  trainer: LocalTrainer,
  round: Omit<TrainRequest, 'constants' | 'onProgress' | 'measureInitialLoss'>,
  state: ClientVectors,
): Promise<ClientVectors> {
  const { parameters: global, samples, epochs, learningRate, seed, signal } = round
  const { parameters } = await trainer.trainEpochs({
    parameters: state[PERSONAL_MODEL] ?? global,
    samples,
    epochs,
    learningRate,
    seed,
    ...(signal && { signal }),
    constants: { reference: global.subarray(0, trainer.manifest.trainableCount) },
  })
  return { [PERSONAL_MODEL]: parameters }
}
