// Runs one round of local training and derives the update and the next client state. Deterministic per processor.
import { concat } from '#util/typed-arrays.ts'
import { nextClientControl, nextDynamicGradient } from '#training/runtime/client-state.ts'
import type { Constants, LocalTrainer, TrainRequest, TrainResult, TrainingManifest } from '#training/index.ts'
import { clearRanges, localRanges } from '#training/local-ranges.ts'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import {
  type ClientVectors,
  extractLocalParameters,
  trainPersonalModel,
  withLocalParameters,
} from './personalization.ts'

export interface Trainers {
  /** Trains the shared model. */
  readonly shared: LocalTrainer
  /** Trains the node's personal model. Set only for Ditto. */
  readonly personal?: LocalTrainer | undefined
}

export interface LocalRound extends Omit<TrainRequest, 'constants'> {
  /** SCAFFOLD's server control variate. Zeros if absent. */
  readonly serverControl?: Float32Array | undefined
  /** The node's state from earlier rounds. A missing vector is treated as zeros. */
  readonly state: ClientVectors
}

export interface LocalResult extends Omit<TrainResult, 'parameters' | 'epochLosses'> {
  /** The change in all parameters, followed by any sections that the strategy adds. */
  readonly update: Float32Array<ArrayBuffer>
  /** The state to commit once the update is accepted. */
  readonly state: ClientVectors
}

export async function trainLocally(trainers: Trainers, round: LocalRound): Promise<LocalResult> {
  const { manifest } = trainers.shared
  const { serverControl: _server, state, ...request } = round
  const parameters = withLocalParameters(manifest, round.parameters, state)
  const shared = { ...request, parameters }
  const constants = buildConstants(manifest, { ...round, parameters })
  const result = await trainers.shared.trainEpochs({ ...shared, constants })
  const { parameters: trained, epochLosses: _epochs, ...stats } = result
  const outcome = computeStrategyOutput(manifest, { request: shared, result, constants })
  const own = extractLocalParameters(manifest, trained)
  const change = subtractInPlace(trained, parameters)
  clearRanges(change, localRanges(manifest))
  return {
    ...stats,
    update: concatenate([change, ...outcome.sections]),
    state: {
      ...state,
      ...outcome.state,
      ...own,
      ...(trainers.personal && (await trainPersonalModel(trainers.personal, request, state))),
    },
  }
}

function buildConstants(
  { constants, trainableCount }: TrainingManifest,
  { parameters, serverControl, state }: LocalRound,
): Constants {
  const zeros = (): Float32Array => new Float32Array(trainableCount)
  const vectors = {
    reference: () => parameters.subarray(0, trainableCount),
    serverControl: () => serverControl ?? zeros(),
    clientControl: () => state['clientControl'] ?? zeros(),
    dynamicGradient: () => state['dynamicGradient'] ?? zeros(),
  }
  const roles = [...new Set(constants.map(({ role }) => role))]
  return Object.fromEntries(roles.map((role) => [role, vectors[role]()]))
}

interface Trained {
  readonly request: TrainRequest
  readonly result: TrainResult
  readonly constants: Constants
}

/** Local parameters are zeroed in both outputs: they need no correction, and their changes must not leak. */
function computeStrategyOutput(
  manifest: TrainingManifest,
  { request, result, constants }: Trained,
): { sections: Float32Array<ArrayBuffer>[]; state: ClientVectors } {
  const { objective, optimizer, trainableCount } = manifest
  const trained = {
    reference: request.parameters.subarray(0, trainableCount),
    parameters: result.parameters.subarray(0, trainableCount),
  }
  const { serverControl, clientControl, dynamicGradient } = constants
  if (objective.type === 'Scaffold' && optimizer.type === 'SGD' && serverControl && clientControl) {
    const steps = { steps: result.steps, learningRate: request.learningRate, optimizer }
    const next = nextClientControl(trained, { serverControl, clientControl }, steps)
    clearRanges(next, localRanges(manifest))
    return { sections: [subtractInPlace(next.slice(), clientControl)], state: { clientControl: next } }
  }
  if (objective.type === 'FedDyn' && dynamicGradient) {
    const next = nextDynamicGradient(trained, dynamicGradient, objective.alpha)
    clearRanges(next, localRanges(manifest))
    return { sections: [], state: { dynamicGradient: next } }
  }
  return { sections: [], state: {} }
}

/** Overwrites `after` with `after - before`. Throws if a result is not finite. */
function subtractInPlace(after: Float32Array<ArrayBuffer>, before: Float32Array): Float32Array<ArrayBuffer> {
  const values = after
  // `nanCheck` stays 0 unless a value is NaN or infinite. This avoids a branch for each element.
  let nanCheck = 0
  for (let i = 0, { length } = values; i < length; i++) {
    const value = Math.fround((after[i] as number) - (before[i] as number))
    values[i] = value
    nanCheck += value * 0
  }
  if (nanCheck === 0) return values
  const invalidAt = values.findIndex((value) => !Number.isFinite(value))
  throw new TrainingFailure(
    'TrainingDiverged',
    `the change of value ${invalidAt} is ${values[invalidAt]}, which is outside the float32 range`,
  )
}

function concatenate(parts: readonly Float32Array<ArrayBuffer>[]): Float32Array<ArrayBuffer> {
  const [first] = parts
  if (first && parts.length === 1) return first
  return concat(parts, (length) => new Float32Array(length))
}
