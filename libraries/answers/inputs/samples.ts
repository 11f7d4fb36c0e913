// The samples of a file as the model's tensors. Tables, and the label tables of images, share this code.
import { fitFeatures } from '#data-readers/dataset.ts'
import type { FeatureTable } from '#data-readers/named-inputs.ts'
import { copyInputs } from '#data-readers/windows/inputs.ts'
import { DATATYPES, fromJson } from '../json-tensors.ts'
import type { TensorDescription, TensorValue } from '../tensors.ts'

/** One sample for each row of the output. */
export interface Samples {
  readonly count: number
  readonly noun: 'row' | 'step' | 'file'
  /** The output's first columns. */
  readonly kept: ReadonlyMap<string, readonly string[]>
  /** Why a sample has no prediction. */
  readonly reasons: Map<number, string>
  /** Throws if one of the samples is unusable. */
  encode(samples: Uint32Array): TensorValue[] | Promise<TensorValue[]>
  listNotes(): string[]
}

/** Throws if the table does not fit an input. */
export function createEncoder(table: FeatureTable, inputs: readonly TensorDescription[]) {
  const views = inputs.map((input) => {
    const { name, shape } = input
    const parts = [{ name, shape: shape.slice(1) }]
    const view = fitFeatures(table, { name, shape: [...shape], type: 'float32', parts })
    return { input, view }
  })
  return (samples: Uint32Array): TensorValue[] =>
    views.map(({ input, view }) => {
      const { name, type } = input
      const shape = [samples.length, ...input.shape.slice(1)]
      const values = new Float32Array(samples.length * view.featureColumns.length)
      copyInputs(view, samples, values)
      if (type === 'float32') return { name, type, shape, data: values }
      const data = Array.from(values, (value) =>
        type === 'bool' && (value === 0 || value === 1) ? value === 1 : value,
      )
      return fromJson({ name, datatype: DATATYPES[type], shape, data }, input)
    })
}
