/*
 * Reads an untrusted FlatBuffer. Every access is checked against the file's bounds. Tables may share their vectors, so
 * all reads also draw on one budget, which keeps time and memory proportional to the file's size.
 */
import { ModelError } from '../../errors.ts'

const BUDGET_PER_BYTE = 4

class File {
  readonly bytes: Uint8Array
  readonly #view: DataView
  #budget: number

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.#budget = BUDGET_PER_BYTE * bytes.length
  }

  /** Returns the file's view once it is known to contain the range. */
  at(position: number, length: number): DataView {
    if (position < 0 || position + length > this.bytes.length)
      throw damagedError(`it refers to byte ${position + length} of ${this.bytes.length}`)
    return this.#view
  }

  spend(bytes: number): void {
    this.#budget -= bytes
    if (this.#budget < 0) throw damagedError('its tables overlap')
  }

  follow(position: number): number {
    return position + this.at(position, 4).getUint32(position, true)
  }
}

export function damagedError(problem: string): ModelError {
  return new ModelError(`the .tflite file is damaged or truncated: ${problem}; convert or copy it again`)
}

export class TableReader {
  readonly #file: File
  readonly #position: number
  readonly #vtable: number
  readonly #fields: number

  static root(bytes: Uint8Array): TableReader {
    const file = new File(bytes)
    return new TableReader(file, file.follow(0))
  }

  private constructor(file: File, position: number) {
    this.#file = file
    this.#position = position
    this.#vtable = position - file.at(position, 4).getInt32(position, true)
    this.#fields = (file.at(this.#vtable, 4).getUint16(this.#vtable, true) - 4) >> 1
  }

  has(id: number): boolean {
    return this.#find(id) !== undefined
  }

  /** Whether the table has a field with this id or a higher one. */
  hasFrom(first: number): boolean {
    this.#file.spend(Math.max(0, this.#fields - first))
    for (let id = first; id < this.#fields; id++) if (this.has(id)) return true
    return false
  }

  byte(id: number, fallback = 0): number {
    const at = this.#find(id)
    return at === undefined ? fallback : this.#file.at(at, 1).getUint8(at)
  }

  int(id: number, fallback = 0): number {
    const at = this.#find(id)
    return at === undefined ? fallback : this.#file.at(at, 4).getInt32(at, true)
  }

  float(id: number, fallback = 0): number {
    const at = this.#find(id)
    return at === undefined ? fallback : this.#file.at(at, 4).getFloat32(at, true)
  }

  long(id: number): number {
    const at = this.#find(id)
    return at === undefined ? 0 : Number(this.#file.at(at, 8).getBigUint64(at, true))
  }

  /** Returns a view into the file, so it costs no budget. */
  bytes(id: number): Uint8Array {
    const { start, length } = this.#vector(id, 1)
    return this.#file.bytes.subarray(start, start + length)
  }

  /** Returns a view of a vector of numbers, which the caller will read. */
  elements(id: number, elementBytes: number): Uint8Array {
    const { start, length } = this.#vector(id, elementBytes)
    this.#file.spend(length * elementBytes)
    return this.range(start, length * elementBytes)
  }

  /** Returns `length` bytes at an absolute position. */
  range(start: number, length: number): Uint8Array {
    this.#file.at(start, length)
    return this.#file.bytes.subarray(start, start + length)
  }

  string(id: number): string {
    const bytes = this.bytes(id)
    this.#file.spend(bytes.length)
    return Buffer.from(bytes).toString()
  }

  ints(id: number, limit: number, what: string): number[] {
    return this.#map(id, { limit, what }, (at) => this.#file.at(at, 4).getInt32(at, true))
  }

  table(id: number): TableReader | undefined {
    const at = this.#find(id)
    return at === undefined ? undefined : new TableReader(this.#file, this.#file.follow(at))
  }

  tables(id: number, limit: number, what: string): TableReader[] {
    return this.#map(id, { limit, what }, (at) => new TableReader(this.#file, this.#file.follow(at)))
  }

  #map<Item>(
    id: number,
    { limit, what }: { limit: number; what: string },
    read: (at: number) => Item,
  ): Item[] {
    const { start, length } = this.#vector(id, 4)
    if (length > limit) throw new ModelError(`the .tflite file has ${length} ${what}; the limit is ${limit}`)
    this.#file.spend(4 * length)
    return Array.from({ length }, (_, index) => read(start + 4 * index))
  }

  #vector(id: number, elementBytes: number): { start: number; length: number } {
    const field = this.#find(id)
    if (field === undefined) return { start: 0, length: 0 }
    const at = this.#file.follow(field)
    const length = this.#file.at(at, 4).getUint32(at, true)
    this.#file.at(at + 4, length * elementBytes)
    return { start: at + 4, length }
  }

  #find(id: number): number | undefined {
    if (id >= this.#fields) return undefined
    const slot = this.#vtable + 4 + 2 * id
    const offset = this.#file.at(slot, 2).getUint16(slot, true)
    return offset === 0 ? undefined : this.#position + offset
  }
}
