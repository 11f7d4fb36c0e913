// Caches the streaming checks of partial uploads between requests. On a miss, after a restart or an eviction, the check
// is rebuilt by rereading the file.
import type { FileHandle } from 'node:fs/promises'
import { Float32Scan, UpdateCheck, type ValueScan } from '#federation/aggregation/check-update.ts'
import type { Kernels } from '#kernels/kernels.ts'
import type { UploadCodec } from '#federation/tensors/configuration.ts'
import { catchUp } from '#federation/wire/body.ts'

const MOST_KEPT = 4096

interface Arrived {
  /** Current size of the file. */
  readonly size: number
  readonly codec: UploadCodec['type']
}

/** No-op scan for encoded updates, whose values are checked once the file is complete (campaign/codec.ts). */
const UNSEEN: ValueScan = { push: () => undefined, problem: undefined, squaredNorm: 0 }

export function newCheck(codec: UploadCodec['type'], kernels: Kernels): UpdateCheck {
  return new UpdateCheck(codec === 'Float32' ? new Float32Scan(kernels) : UNSEEN)
}

export class UploadChecks {
  readonly #kernels: Kernels
  readonly #kept = new Map<string, UpdateCheck>()

  constructor(kernels: Kernels) {
    this.#kernels = kernels
  }

  /** Returns a check that has processed the file's first `size` bytes. The caller owns it until `put`. */
  async take(path: string, file: FileHandle, { size, codec }: Arrived): Promise<UpdateCheck> {
    const kept = this.#kept.get(path)
    this.#kept.delete(path)
    if (kept?.size === size) return kept
    const check = newCheck(codec, this.#kernels)
    await catchUp(check, file, size)
    return check
  }

  /** Caches a check for the next request. It must have processed exactly the file's content. */
  keep(path: string, check: UpdateCheck): void {
    this.#kept.set(path, check)
    const [oldest] = this.#kept.keys()
    if (this.#kept.size > MOST_KEPT && oldest !== undefined) this.#kept.delete(oldest)
  }
}
