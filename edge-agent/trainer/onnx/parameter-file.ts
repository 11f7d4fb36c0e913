// Caches the last parameter file read, because a round usually starts from the file that was just evaluated.
import { type FileHandle, open } from 'node:fs/promises'
import { basename } from 'node:path'

import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { VerifiedFiles } from '#federation/wire/verified-files.ts'

export class ParameterFile {
  #path: string | undefined
  #values = new Float32Array(0)
  #verified = new VerifiedFiles()

  /** Returns the file's values. The next call reuses the buffer. Throws unless there are `length` values. */
  async read(path: string, length: number): Promise<Float32Array> {
    if (path === this.#path && this.#values.length === length && (await this.#verified.has(path))) {
      return this.#values
    }
    this.#path = undefined
    if (this.#values.length !== length) this.#values = new Float32Array(length)
    await using file = await open(path)
    await this.#verified.add(path)
    await fill(file, this.#values, basename(path))
    this.#path = path
    return this.#values
  }
}

async function fill(file: FileHandle, values: Float32Array, name: string): Promise<void> {
  const bytes = new Uint8Array(values.buffer, values.byteOffset, values.byteLength)
  const { size } = await file.stat()
  if (size !== bytes.length) {
    const sizes = `${name} has ${size} bytes, the graphs need ${bytes.length}`
    throw new TrainingFailure('GraphsUnusable', sizes)
  }
  let filled = 0
  while (filled < bytes.length) {
    const { bytesRead } = await file.read(bytes, filled, bytes.length - filled, filled)
    if (bytesRead === 0) throw new Error(`unexpected end of ${name} at byte ${filled}`)
    filled += bytesRead
  }
}
