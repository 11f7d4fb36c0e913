/*
 * Pure functions that update a participant's state between rounds (SCAFFOLD, FedDyn). They compute in float64. Vectors
 * have `trainableCount` float32 elements.
 */
import type { OptimizerOptions } from '../compiler/optimizers/optimizer.ts'

export interface LocalResult {
  /** The global parameters that training started from. */
  reference: Float32Array
  /** The parameters after local training. */
  parameters: Float32Array
}

export interface LocalSteps {
  steps: number
  learningRate: number
  optimizer: Pick<OptimizerOptions<'SGD'>, 'momentum' | 'nesterov'>
}

export interface Controls {
  serverControl: Float32Array
  clientControl: Float32Array
}

/**
 * Computes SCAFFOLD's new client control variate (Karimireddy et al., 2020, algorithm 1, line 12, option II):
 * cᵢ⁺ = cᵢ - c + (reference - parameters) / (K · learningRate). With momentum, K is the total weight of the gradients
 * instead of the step count, so that cᵢ⁺ remains their mean.
 */
export function nextClientControl(
  { reference, parameters }: LocalResult,
  { serverControl, clientControl }: Controls,
  { steps, learningRate, optimizer }: LocalSteps,
): Float32Array {
  const vectors = { reference, parameters, serverControl, clientControl }
  checkLengths(vectors)
  const scale = 1 / (gradientWeight(optimizer, steps) * learningRate)
  return reference.map((start, index) => {
    const control = at(clientControl, index) - at(serverControl, index)
    return control + (start - at(parameters, index)) * scale
  })
}

/** Computes FedDyn's new client gradient (Acar et al., 2021, algorithm 1): h⁺ = h - α(parameters - reference). */
export function nextDynamicGradient(
  { reference, parameters }: LocalResult,
  dynamicGradient: Float32Array,
  alpha: number,
): Float32Array {
  checkLengths({ reference, parameters, dynamicGradient })
  return dynamicGradient.map((value, index) => value - alpha * (at(parameters, index) - at(reference, index)))
}

/**
 * Returns how far a parameter moves in `steps` steps if the gradient and learning rate are 1. Without momentum, that is
 * `steps`. With momentum μ, step k adds 1 + μ + … + μ^(steps - k). Nesterov adds one more term.
 */
export function gradientWeight({ momentum, nesterov }: LocalSteps['optimizer'], steps: number): number {
  let moment = 0
  let sum = 0
  for (let step = 0; step < steps; step++) {
    moment = momentum * moment + 1
    sum += nesterov ? 1 + momentum * moment : moment
  }
  return sum
}

function checkLengths(vectors: Record<string, Float32Array>): void {
  const [[first, { length }] = ['', new Float32Array(0)], ...others] = Object.entries(vectors)
  for (const [name, vector] of others) {
    if (vector.length !== length) {
      throw new RangeError(`${name} has ${vector.length} elements, ${first} has ${length}`)
    }
  }
}

function at(vector: Float32Array, index: number): number {
  return vector[index] ?? 0
}
