// Reads fields of a FlatBuffers table, the encoding of Arrow metadata. Out-of-bounds access throws a RangeError.

export class FlatTable {
  readonly #view: DataView
  readonly position: number

  constructor(view: DataView, position = view.getUint32(0, true)) {
    this.#view = view
    this.position = position
  }

  /** Fields are numbered from 0 in declaration order. An absent numeric field has the value 0. */
  byte(field: number): number {
    const at = this.#find(field)
    return at === undefined ? 0 : this.#view.getUint8(at)
  }

  long(field: number): number {
    const at = this.#find(field)
    return at === undefined ? 0 : this.#readSize(at)
  }

  table(field: number): FlatTable | undefined {
    const at = this.#find(field)
    return at === undefined ? undefined : new FlatTable(this.#view, this.#follow(at))
  }

  tables(field: number): FlatTable[] {
    return this.#items(field, 4).map((at) => new FlatTable(this.#view, this.#follow(at)))
  }

  /** The 64-bit number at `offset` in each struct of a vector. */
  longs(field: number, structBytes: number, offset = 0): number[] {
    return this.#items(field, structBytes).map((at) => this.#readSize(at + offset))
  }

  /** Returns the length of a vector or string after checking that it is within bounds. */
  count(field: number, itemBytes: number): number {
    const at = this.#find(field)
    if (at === undefined) return 0
    const count = this.#view.getUint32(this.#follow(at), true)
    if (this.#follow(at) + 4 + count * itemBytes > this.#view.byteLength)
      throw new RangeError('too many items')
    return count
  }

  #items(field: number, itemBytes: number): number[] {
    const at = this.#find(field)
    if (at === undefined) return []
    const first = this.#follow(at) + 4
    return Array.from({ length: this.count(field, itemBytes) }, (_, index) => first + index * itemBytes)
  }

  #find(field: number): number | undefined {
    const vtable = this.position - this.#view.getInt32(this.position, true)
    const entry = 4 + field * 2
    const offset = entry < this.#view.getUint16(vtable, true) ? this.#view.getUint16(vtable + entry, true) : 0
    return offset === 0 ? undefined : this.position + offset
  }

  #follow(at: number): number {
    return at + this.#view.getUint32(at, true)
  }

  #readSize(at: number): number {
    const size = Number(this.#view.getBigInt64(at, true))
    if (size < 0) throw new RangeError('negative size')
    return size
  }
}
