// Random-access readers that feed the merge. They open lazily, and only a limited number are open at once.

/** Float32 values with random access. One read at a time. */
export interface UpdateReader {
  readonly length: number
  /** Fills `into` with the values starting at index `start`. */
  read(start: number, into: Float32Array): Promise<void>
  close(): Promise<void>
  /** Set if the values are stored as raw float32 in a file, so that kernels can read it directly. */
  readonly file?: ValuesInFile
  /** Set if all values are in memory, so that kernels can read them in place. Must not be modified. */
  readonly values?: Float32Array
}

export interface ValuesInFile {
  /** File descriptor, valid until the reader is closed. */
  readonly descriptor: number
  /** Byte offset of the first value. */
  readonly offset: number
}

export type OpenReader = () => Promise<UpdateReader>

/** A vector of zeros that takes no memory. */
export function zeros(length: number): OpenReader {
  const read = async (_start: number, into: Float32Array): Promise<void> => {
    into.fill(0)
    await Promise.resolve()
  }
  return async () => Promise.resolve({ length, read, close: async () => Promise.resolve() })
}

export function inMemory(values: Float32Array): OpenReader {
  const read = async (start: number, into: Float32Array): Promise<void> => {
    into.set(values.subarray(start, start + into.length))
    await Promise.resolve()
  }
  const close = async (): Promise<void> => Promise.resolve()
  return async () => Promise.resolve({ length: values.length, read, close, values })
}

/** `name` appears in error messages; `length` is the expected number of values. */
export interface Source {
  readonly name: string
  readonly length: number
  readonly open: OpenReader
}

/** Tells the kernels where to read the sources directly. If the location is `Readers`, call `read` instead. */
export type ValueLocation =
  | { readonly in: 'Memory'; readonly values: readonly Float32Array[] }
  | { readonly in: 'Files'; readonly descriptors: Int32Array; readonly offset: number }
  | { readonly in: 'Readers' }

/** With more sources than this, each source is reopened for every slice. */
const MAX_OPEN_READERS = 256

export class Sources {
  readonly #sources: readonly Source[]
  readonly #open = new Map<number, UpdateReader>()

  constructor(sources: readonly Source[]) {
    this.#sources = sources
  }

  /** Fills `into` from source `index`. Rejects if the source has the wrong length. */
  async read(index: number, start: number, into: Float32Array): Promise<void> {
    const reader = await this.#reader(index)
    try {
      await reader.read(start, into)
    } finally {
      if (!this.#canKeepOpen()) await reader.close()
    }
  }

  /** Direct access requires that the sources are all in memory or all in files, and that all can stay open. */
  async locate(indices: readonly number[]): Promise<ValueLocation> {
    if (!this.#canKeepOpen()) return { in: 'Readers' }
    const readers: UpdateReader[] = []
    for (const index of indices) readers.push(await this.#reader(index))
    const values = readers.map((reader) => reader.values).filter((one) => one !== undefined)
    if (values.length === readers.length) return { in: 'Memory', values }
    const files = readers.map((reader) => reader.file).filter((one) => one !== undefined)
    const offset = files[0]?.offset
    if (files.length < readers.length || offset === undefined) return { in: 'Readers' }
    if (files.some((file) => file.offset !== offset)) return { in: 'Readers' }
    return { in: 'Files', descriptors: Int32Array.from(files, (file) => file.descriptor), offset }
  }

  async #reader(index: number): Promise<UpdateReader> {
    const cached = this.#open.get(index)
    if (cached) return cached
    const source = this.#sources[index]
    if (!source)
      throw new RangeError(`source index ${index} is out of range for ${this.#sources.length} sources`)
    const reader = await openSource(source)
    if (this.#canKeepOpen()) this.#open.set(index, reader)
    return reader
  }

  #canKeepOpen(): boolean {
    return this.#sources.length <= MAX_OPEN_READERS
  }

  async close(): Promise<void> {
    const readers = [...this.#open.values()]
    this.#open.clear()
    await Promise.all(readers.map(async (reader) => reader.close()))
  }
}

async function openSource({ name, length, open }: Source): Promise<UpdateReader> {
  const reader = await open()
  if (reader.length === length) return reader
  await reader.close()
  throw new Error(`${name} has ${reader.length} values; expected ${length}`)
}
