// Checks an update's size and digest, and that all values are finite. Streams the data in constant memory.
import { createHash } from 'node:crypto'
import { GRAM_LANES, sumLanes, type Kernels } from '#kernels/kernels.ts'

export interface ExpectedUpdate {
  /** In bytes. */
  readonly size: number
  /** `sha256:<64 hex>`, as declared by the sender. */
  readonly digest: string
}

export type UpdateVerdict =
  | { readonly ok: true; readonly squaredNorm: number }
  | { readonly ok: false; readonly detail: string }

/** Validates an update's values as they stream in. Each codec has an implementation. */
export interface ValueScan {
  /** Consumes the next chunk, which may end in the middle of a value. */
  push(bytes: Uint8Array): void
  readonly problem: string | undefined
  readonly squaredNorm: number
}

const BYTES_PER_VALUE = Float32Array.BYTES_PER_ELEMENT

export class UpdateCheck {
  readonly #hash = createHash('sha256')
  readonly #scan: ValueScan
  #size = 0

  constructor(scan: ValueScan) {
    this.#scan = scan
  }

  get size(): number {
    return this.#size
  }

  push(bytes: Uint8Array): void {
    this.#hash.update(bytes)
    this.#scan.push(bytes)
    this.#size += bytes.byteLength
  }

  /** Finishes validation. Call it once, after the last chunk. */
  verdict(expected: ExpectedUpdate): UpdateVerdict {
    if (this.#size !== expected.size) {
      return reject(`the update has ${this.#size} bytes; expected ${expected.size}`)
    }
    const digest = `sha256:${this.#hash.digest('hex')}`
    if (digest !== expected.digest) {
      return reject(`the update has digest ${digest}; expected ${expected.digest}`)
    }
    return toVerdict(this.#scan)
  }
}

export function toVerdict({ problem, squaredNorm }: ValueScan): UpdateVerdict {
  return problem === undefined ? { ok: true, squaredNorm } : reject(problem)
}

function reject(detail: string): UpdateVerdict {
  return { ok: false, detail }
}

/** Scans the Float32 codec: packed little-endian values. Squares are summed in the kernels' eight lanes. */
export class Float32Scan implements ValueScan {
  readonly #kernels: Pick<Kernels, 'addSquares'>
  readonly #lanes = new Float64Array(GRAM_LANES)
  /** The leading bytes of a value that is split across two chunks. */
  readonly #partial = new Uint8Array(BYTES_PER_VALUE)
  #partialBytes = 0
  #values = 0
  #firstNotFinite: number | undefined

  constructor(kernels: Pick<Kernels, 'addSquares'>) {
    this.#kernels = kernels
  }

  get squaredNorm(): number {
    return sumLanes(this.#lanes)
  }

  get problem(): string | undefined {
    if (this.#firstNotFinite === undefined) return undefined
    return `value ${this.#firstNotFinite} is not a finite number; every value must be finite`
  }

  push(bytes: Uint8Array): void {
    const missing = this.#partialBytes === 0 ? 0 : BYTES_PER_VALUE - this.#partialBytes
    const head = bytes.subarray(0, missing)
    this.#partial.set(head, this.#partialBytes)
    this.#partialBytes += head.length
    if (head.length < missing) return
    if (missing > 0) this.#scanValues(this.#partial)
    const whole = bytes.length - ((bytes.length - missing) % BYTES_PER_VALUE)
    this.#scanValues(bytes.subarray(missing, whole))
    this.#partial.set(bytes.subarray(whole))
    this.#partialBytes = bytes.length - whole
  }

  /** @param bytes complete values only */
  #scanValues(bytes: Uint8Array): void {
    this.#kernels.addSquares(this.#lanes, bytes, this.#values)
    // Squares of finite float32 values cannot overflow a float64 sum, so a finite sum means finite values.
    if (this.#firstNotFinite === undefined && !Number.isFinite(this.squaredNorm)) {
      this.#firstNotFinite = this.#values + findFirstNonFinite(bytes)
    }
    this.#values += bytes.length / BYTES_PER_VALUE
  }
}

function findFirstNonFinite(bytes: Uint8Array): number {
  const values = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  while (at < bytes.length && Number.isFinite(values.getFloat32(at, true))) at += BYTES_PER_VALUE
  return at / BYTES_PER_VALUE
}
