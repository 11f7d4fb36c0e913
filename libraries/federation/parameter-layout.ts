// The ParameterLayout seam: all that codecs, deltas and merging know of a model, whichever engine trains it.
import { readManifest } from '#training/manifest.ts'

import { isTensorDescriptor, TensorDescriptor } from './trainer/descriptor.ts'

export interface LayoutEntry {
  readonly name: string
  readonly shape: number[]
  /** Index of the first element in the vector. */
  readonly offset: number
  /** False for running state, which is averaged exactly. */
  readonly trainable: boolean
}

/** How a flat float32 vector divides into named tensors. Trainable tensors come first. */
export interface ParameterLayout {
  readonly parameters: readonly LayoutEntry[]
  readonly parameterCount: number
  readonly trainableCount: number
}

/** Parses the JSON of a graph descriptor or of a tensor descriptor. Throws if it is invalid. */
export function readParameterLayout(json: string): ParameterLayout {
  const value: unknown = JSON.parse(json)
  return isTensorDescriptor(value) ? TensorDescriptor.parse(value) : readManifest(value)
}
