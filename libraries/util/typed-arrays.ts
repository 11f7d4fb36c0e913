import { sumBy } from './sum.ts'

type NumberArray = Float32Array | Float64Array | Int32Array | Uint32Array

/** @param create allocates the result, which may be in shared memory */
export function concat<Whole extends NumberArray>(
  parts: readonly NumberArray[],
  create: (length: number) => Whole,
): Whole {
  const whole = create(sumBy(parts, ({ length }) => length))
  let filled = 0
  for (const part of parts) {
    whole.set(part, filled)
    filled += part.length
  }
  return whole
}

/** Returns a view of the same memory. */
export function toBytes({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength)
}
