// The Float16 codec halves the size. The relative error is at most 2^-11; for values below 6.1e-5, the absolute error
// is at most 2^-25. Rounding is to nearest even: deterministic, and unbiased only on average. The format is the running
// state as float32, followed by one float16 per value.
import type { UpdateReader } from '../aggregation/reader.ts'
import { ByteReader, ByteWriter } from './bytes.ts'
import { EncodingError } from './errors.ts'
import { exactValues, type Layout, restoreExact } from './layout.ts'
import { checkFinite, checkRange } from './reader.ts'
import type { ByteSource } from './source.ts'

const BYTES_PER_VALUE = 2

export function float16Size({ length, exactLength }: Layout): number {
  return 4 * exactLength + BYTES_PER_VALUE * length
}

/** @throws RangeError if a value exceeds the float16 range (65504); values are never clipped */
export function encodeFloat16(values: Float32Array, layout: Layout): Uint8Array {
  if (values.length !== layout.length) {
    throw new RangeError(`there are ${values.length} values; the layout has ${layout.length}`)
  }
  const exact = exactValues(layout, values)
  const rounded = Float32Array.from(values)
  restoreExact(layout, new Float32Array(exact.length), { start: 0, into: rounded })
  const halves = Float16Array.from(rounded)
  const index = halves.findIndex((value) => !Number.isFinite(value))
  if (index >= 0) throw new RangeError(`value ${index} is ${values[index]}; the float16 maximum is 65504`)
  return new ByteWriter().float32s(exact).bytes(new Uint8Array(halves.buffer)).finish()
}

/** The reader takes ownership of the source. */
export async function openFloat16(source: ByteSource, layout: Layout): Promise<UpdateReader> {
  const want = float16Size(layout)
  if (source.size !== want) {
    throw new EncodingError(
      `the update has ${source.size} bytes; ${layout.length} float16 values take ${want}`,
    )
  }
  const head = new Uint8Array(4 * layout.exactLength)
  await source.read(0, head)
  const exact = new ByteReader(head, 'the running state').float32s(layout.exactLength)
  return {
    length: layout.length,
    read: async (start, into) => {
      checkRange(start, into.length, layout.length)
      // Decodes in place from the upper half of `into`. Each float16 is consumed before it is overwritten.
      const halves = new Float16Array(into.buffer, into.byteOffset + into.byteLength / 2, into.length)
      const bytes = new Uint8Array(halves.buffer, halves.byteOffset, halves.byteLength)
      await source.read(head.length + BYTES_PER_VALUE * start, bytes)
      for (let i = 0; i < halves.length; i++) into[i] = halves[i] as number
      restoreExact(layout, exact, { start, into })
      checkFinite(into, start)
    },
    close: async () => source.close(),
  }
}
