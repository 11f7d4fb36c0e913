// Caches the streaming checks of partial uploads between requests. A miss rebuilds the check from the file.
import type { FileHandle } from 'node:fs/promises'
import { Float32Scan, UpdateCheck, type ValueScan } from '#federation/aggregation/check-update.ts'
import type { Kernels } from '#kernels/kernels.ts'
import type { UploadCodec } from '#federation/codecs/configuration.ts'
import { replayIntoCheck } from '#federation/wire/transfer/receive-body.ts'

const MAX_ENTRIES = 4096

/** What an upload's bytes are. */
export type Content = UploadCodec['type'] | 'Int32' | 'Masked'

interface PartialUpload {
  /** Current size of the file. */
  readonly size: number
  readonly codec: Content
}

/** A scan that does nothing. Encoded updates are checked later, when the file is complete (campaign/codec.ts). */
const NOOP_SCAN: ValueScan = { push: () => undefined, problem: undefined, squaredNorm: 0 }

export function createUpdateCheck(codec: Content, kernels: Kernels): UpdateCheck {
  return new UpdateCheck(createValueScan(codec, kernels))
}

export function createValueScan(codec: Content, kernels: Kernels): ValueScan {
  return codec === 'Float32' ? new Float32Scan(kernels) : NOOP_SCAN
}

export class UploadCheckCache {
  readonly #kernels: Kernels
  readonly #entries = new Map<string, UpdateCheck>()

  constructor(kernels: Kernels) {
    this.#kernels = kernels
  }

  /** Returns a check that has processed the file's first `size` bytes. The caller owns it until calling `put()`. */
  async take(path: string, file: FileHandle, { size, codec }: PartialUpload): Promise<UpdateCheck> {
    const cached = this.#entries.get(path)
    this.#entries.delete(path)
    if (cached?.size === size) return cached
    const check = createUpdateCheck(codec, this.#kernels)
    await replayIntoCheck(check, file, size)
    return check
  }

  /** Caches a check for the next request. The check must have processed exactly the bytes in the file. */
  put(path: string, check: UpdateCheck): void {
    this.#entries.set(path, check)
    const [oldest] = this.#entries.keys()
    if (this.#entries.size > MAX_ENTRIES && oldest !== undefined) this.#entries.delete(oldest)
  }
}
