/* Turns a campaign's parameter vector into the weights of its model. */
import { ModelError } from '../errors.ts'
import {
  type AdaptedWeight,
  elementCount,
  findNonFinite,
  type Parameter,
  type TrainingManifest,
} from '../manifest.ts'
import { mergeAdapter } from './merge-adapter.ts'
import { describeTensor } from './proto/tensor-proto.ts'

/** Merges adapters into their base weights. The adapters themselves are not listed. */
export function* listTrainedWeights(
  { parameters, adapted = [] }: Pick<TrainingManifest, 'parameters' | 'adapted'>,
  vector: Float32Array,
  getBase: (initializer: string) => Float32Array | undefined,
): Generator<[Parameter | AdaptedWeight, Float32Array]> {
  const byName = new Map(parameters.map((parameter) => [parameter.name, parameter]))
  const sliceParameter = (name: string): Float32Array => {
    const entry = byName.get(name)
    if (!entry) throw new ModelError(`training manifest: adapter ${name} is not among the parameters`)
    return vector.subarray(entry.offset, entry.offset + elementCount(entry.shape))
  }
  for (const each of adapted) {
    const merged = mergeAdapter(each, {
      weight: getBase(each.initializer) ?? new Float32Array(),
      down: sliceParameter(each.down),
      up: sliceParameter(each.up),
    })
    if (findNonFinite(merged) >= 0)
      throw new ModelError(
        `${describeTensor(each.name)} is not finite after merging its adapter; lower the learning rate`,
      )
    yield [each, merged]
  }
  const adapters = new Set(adapted.flatMap(({ down, up }) => [down, up]))
  for (const each of parameters) if (!adapters.has(each.name)) yield [each, sliceParameter(each.name)]
}
