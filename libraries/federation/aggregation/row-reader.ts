// Reads the same slice of several updates for the kernels. In-memory updates are not copied. One buffer is reused for
// the whole merge, so memory does not grow with the number of slices or updates.
import type { Kernels } from '#kernels/kernels.ts'
import type { ValueLocation, Sources } from './reader.ts'
import type { Slice } from './slices.ts'

/** Source indices. Reuse the same array for equal lists, because locations are cached by array identity. */
export type Members = readonly number[]

export class RowReader {
  readonly #sources: Sources
  readonly #kernels: Kernels
  readonly #signal: AbortSignal | undefined
  readonly #locations = new Map<Members, ValueLocation>()
  #buffer = new Float32Array(0)
  /** Cached row views of the buffer. They can be reused because only the last slice differs in length. */
  #views: { readonly length: number; readonly rows: readonly Float32Array[] } = { length: 0, rows: [] }

  constructor(sources: Sources, kernels: Kernels, signal: AbortSignal | undefined) {
    this.#sources = sources
    this.#kernels = kernels
    this.#signal = signal
  }

  /** Returns each member's slice. The arrays are read-only and valid until the next call. */
  async read(members: Members, slice: Slice): Promise<readonly Float32Array[]> {
    this.#signal?.throwIfAborted()
    const { start, length } = slice
    const location = await this.locate(members)
    if (location.in === 'Memory') {
      return location.values.map((values) => values.subarray(start, start + length))
    }
    const rows = this.#rows(members.length, length)
    if (location.in === 'Files' && this.#kernels.readFiles) {
      const offset = location.offset + start * Float32Array.BYTES_PER_ELEMENT
      await this.#kernels.readFiles(this.buffer(members.length * length), location.descriptors, offset)
      return rows
    }
    for (const [turn, member] of members.entries()) {
      this.#signal?.throwIfAborted()
      await this.#sources.read(member, start, rows[turn] as Float32Array)
    }
    return rows
  }

  async locate(members: Members): Promise<ValueLocation> {
    const known = this.#locations.get(members)
    if (known) return known
    const found = await this.#sources.locate(members)
    this.#locations.set(members, found)
    return found
  }

  get bytes(): number {
    return this.#buffer.byteLength
  }

  /** Returns the scratch buffer shared with `read`, growing it if needed. */
  buffer(length: number): Float32Array {
    if (this.#buffer.length < length) {
      this.#buffer = new Float32Array(length)
      this.#views = { length: 0, rows: [] }
    }
    return this.#buffer.subarray(0, length)
  }

  #rows(count: number, length: number): readonly Float32Array[] {
    const buffer = this.buffer(count * length)
    if (this.#views.rows.length !== count || this.#views.length !== length) {
      const rows = Array.from({ length: count }, (_, k) => buffer.subarray(k * length, (k + 1) * length))
      this.#views = { length, rows }
    }
    return this.#views.rows
  }
}
