/* The sizes of sample buffers, which the runtime allocates and the memory estimate counts. */
import { elementCount, type TrainingManifest } from '../../manifest.ts'

/** A call runs fewer steps if its samples would exceed this size. The number of steps per call never affects results. */
export const MAX_CHUNK_BYTES = 16 * 2 ** 20

/** The size of one sample's input and labels. */
export function getRowBytes({ input, label }: Pick<TrainingManifest, 'input' | 'label'>): number {
  const values = elementCount(input.shape.slice(1)) + elementCount(label.shape.slice(1))
  return Float32Array.BYTES_PER_ELEMENT * values
}
