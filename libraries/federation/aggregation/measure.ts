// First merge pass: norms or inner products, in float64. The result is independent of the slice length.
import type { Kernels } from '#kernels/kernels.ts'
import type { RowReader } from './row-reader.ts'
import { measuringSlice, iterateSlices } from './slices.ts'
import type { Geometry } from './strategy.ts'

export interface Measurement {
  readonly rows: RowReader
  readonly updates: number
  readonly parameterCount: number
  readonly trainableCount: number
  readonly kernels: Kernels
  readonly memoryBytes: number
}

export async function measureGeometry(geometry: Geometry, measurement: Measurement): Promise<Float64Array> {
  switch (geometry) {
    case 'None':
      return new Float64Array(0)
    case 'Norms':
      return squaredNorms(measurement)
    case 'Pairs':
      return innerProducts(measurement)
  }
}

async function squaredNorms(measurement: Measurement): Promise<Float64Array> {
  const { rows, updates, trainableCount, kernels, memoryBytes } = measurement
  const norms = new Float64Array(updates)
  const maxSlice = measuringSlice(1, { length: trainableCount, memoryBytes })
  for (let index = 0; index < updates; index++) {
    const alone = [index]
    for (const slice of iterateSlices(0, trainableCount, maxSlice)) {
      kernels.addGram(norms.subarray(index, index + 1), await rows.read(alone, slice))
    }
  }
  return norms
}

async function innerProducts(measurement: Measurement): Promise<Float64Array> {
  const { rows, updates, parameterCount, kernels, memoryBytes } = measurement
  const gram = new Float64Array(updates * updates)
  const all = Array.from({ length: updates }, (_, index) => index)
  const maxSlice = measuringSlice(updates, { length: parameterCount, memoryBytes })
  for (const slice of iterateSlices(0, parameterCount, maxSlice)) {
    kernels.addGram(gram, await rows.read(all, slice))
  }
  return gram
}
