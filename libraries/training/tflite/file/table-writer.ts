/* Writes a FlatBuffer from front to back. Bulk data comes last, aligned to 16 bytes, and is not copied. */
import type { Piece } from '../recipe.ts'

export type Field =
  | { kind: 'byte' | 'int' | 'float'; value: number }
  | { kind: 'string'; value: string }
  | { kind: 'ints'; value: readonly number[] }
  | { kind: 'table'; value: Fields }
  | { kind: 'tables'; value: readonly Fields[] }
  | { kind: 'data'; value: Piece }

/** A table's fields by id. */
export type Fields = Readonly<Record<number, Field | undefined>>

/** TensorFlow Lite Micro and SIMD kernels read weights in place. */
const DATA_ALIGNMENT = 16

export function writeFlatBuffer(root: Fields, identifier: string): Piece[] {
  return new Writer().write(root, identifier)
}

class Writer {
  #bytes = Buffer.alloc(1024)
  #length = 0
  readonly #data: { from: number; piece: Piece }[] = []
  readonly #vtables = new Map<string, number>()

  write(root: Fields, identifier: string): Piece[] {
    this.#reserve(8)
    this.#bytes.write(identifier, 4, 'latin1')
    this.#link(0, this.#table(root))
    let end = this.#length
    const pieces = this.#data.flatMap(({ from, piece }) => {
      const start = Math.ceil((end + 4) / DATA_ALIGNMENT) * DATA_ALIGNMENT
      const prefix = Buffer.alloc(start - end)
      prefix.writeUInt32LE(piece.bytes.length, prefix.length - 4)
      this.#link(from, start - 4)
      end = start + piece.bytes.length
      return [{ bytes: prefix }, piece]
    })
    return [{ bytes: this.#bytes.subarray(0, this.#length) }, ...pieces]
  }

  /** Each field takes 4 bytes, which keeps everything aligned. */
  #table(fields: Fields): number {
    const present = Object.entries(fields).flatMap(([id, field]) =>
      field ? [{ id: Number(id), field }] : [],
    )
    const vtable = this.#vtable(present.map(({ id }) => id))
    const start = this.#reserve(4 + 4 * present.length)
    this.#bytes.writeInt32LE(start - vtable, start)
    for (const [index, { field }] of present.entries()) this.#field(start + 4 + 4 * index, field)
    return start
  }

  #vtable(ids: readonly number[]): number {
    const known = this.#vtables.get(ids.join())
    if (known !== undefined) return known
    const size = 4 + 2 * (Math.max(-1, ...ids) + 1)
    const start = this.#reserve(size)
    this.#bytes.writeUInt16LE(size, start)
    this.#bytes.writeUInt16LE(4 + 4 * ids.length, start + 2)
    for (const [index, id] of ids.entries()) this.#bytes.writeUInt16LE(4 + 4 * index, start + 4 + 2 * id)
    this.#vtables.set(ids.join(), start)
    return start
  }

  #field(at: number, field: Field): void {
    switch (field.kind) {
      case 'byte':
      case 'int':
        this.#bytes.writeInt32LE(field.value, at)
        break
      case 'float':
        this.#bytes.writeFloatLE(field.value, at)
        break
      case 'data':
        this.#data.push({ from: at, piece: field.value })
        break
      case 'table':
        this.#link(at, this.#table(field.value))
        break
      case 'string':
        this.#link(at, this.#string(field.value))
        break
      case 'ints':
        this.#link(at, this.#vector(field.value.map((value) => ({ kind: 'int', value }))))
        break
      case 'tables':
        this.#link(at, this.#vector(field.value.map((value) => ({ kind: 'table', value }))))
    }
  }

  #vector(items: readonly Field[]): number {
    const start = this.#reserve(4 + 4 * items.length)
    this.#bytes.writeUInt32LE(items.length, start)
    for (const [index, item] of items.entries()) this.#field(start + 4 + 4 * index, item)
    return start
  }

  #string(text: string): number {
    const length = Buffer.byteLength(text)
    const start = this.#reserve(4 + length + 1)
    this.#bytes.writeUInt32LE(length, start)
    this.#bytes.write(text, start + 4)
    return start
  }

  #link(from: number, to: number): void {
    this.#bytes.writeUInt32LE(to - from, from)
  }

  /** Appends zeros up to a multiple of 4 bytes, and returns their position. */
  #reserve(length: number): number {
    const start = this.#length
    this.#length += Math.ceil(length / 4) * 4
    if (this.#length > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * this.#length)
    return start
  }
}
