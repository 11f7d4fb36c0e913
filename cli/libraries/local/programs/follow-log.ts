// Prints the lines that are appended to a log. A program that floods its log costs bounded memory and time here.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { StringDecoder } from 'node:string_decoder'

/** Limits each read, and thus the length of a line. */
const MAX_READ_BYTES = 16_384

export class LogFollower {
  readonly #file: number
  readonly #print: (line: string) => void
  readonly #decoder = new StringDecoder()
  #position = 0
  #partial = ''

  /** Creates or empties the file. */
  constructor(path: string, print: (line: string) => void) {
    this.#file = openSync(path, 'w+', 0o600)
    this.#print = print
  }

  /** Prints the complete lines since the last call. */
  poll(): void {
    const { size } = fstatSync(this.#file)
    const skipped = size - this.#position - MAX_READ_BYTES
    if (skipped > 0) {
      this.#printPartial()
      this.#print(`… ${skipped} bytes are only in the log`)
      this.#position += skipped
    }
    const bytes = Buffer.alloc(Math.max(0, size - this.#position))
    this.#position += readSync(this.#file, bytes, { position: this.#position })
    const lines = (this.#partial + this.#decoder.write(bytes)).split(/\r?\n/)
    this.#partial = lines.pop() ?? ''
    for (const line of lines) this.#print(line)
    if (this.#partial.length > MAX_READ_BYTES) this.#printPartial()
  }

  /** Also prints a last line that has no line break. */
  flush(): void {
    this.poll()
    this.#printPartial()
  }

  close(): void {
    this.flush()
    closeSync(this.#file)
  }

  #printPartial(): void {
    if (this.#partial !== '') this.#print(this.#partial)
    this.#partial = ''
  }
}
