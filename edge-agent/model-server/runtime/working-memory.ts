// Measures a model's working memory per additional sample by profiling batch sizes 1 and 2. A convolution can turn 16
// MiB of input into gigabytes. The result is a lower bound, so a request that would fit is never rejected.
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import * as z from 'zod'

import { memoryLimit, privateMemory } from '#util/process/memory.ts'

/** Protobuf bytes of the loop operators. A model with loops is not profiled: its profile would be unbounded. */
const LOOPS = ['\x22\x04Loop', '\x22\x04Scan']

const NodeEvent = z.object({
  name: z.string(),
  args: z.object({ activation_size: z.coerce.number(), output_size: z.coerce.number() }),
})

export interface Profiled {
  /** Runs the model on an all-zero input. */
  readonly run: (batchSize: number) => Promise<unknown>
  readonly endProfiling: () => void
}

/** The temporary directory for one session's ONNX Runtime profile. */
export class Profile {
  readonly #dir: string

  private constructor(dir: string) {
    this.#dir = dir
  }

  /** Returns undefined if the model has loops or the disk is not writable. The model then has no estimate. */
  static async create(model: Uint8Array, parent: string): Promise<Profile | undefined> {
    const bytes = Buffer.from(model.buffer, model.byteOffset, model.byteLength)
    if (LOOPS.some((loop) => bytes.includes(loop))) return undefined
    const dir = await mkdtemp(join(parent, 'profile-')).catch(() => undefined)
    return dir === undefined ? undefined : new Profile(dir)
  }

  get sessionOptions(): { enableProfiling: boolean; profileFilePrefix: string } {
    return { enableProfiling: true, profileFilePrefix: join(this.#dir, 'profile') }
  }

  /** Returns undefined if a batch of two fails or would not fit in memory. Throws if a batch of one fails. */
  async measureBytesPerSample({ run, endProfiling }: Profiled): Promise<number | undefined> {
    // Resets the process's peak RSS. If that fails, the peak below is overestimated, which is safe.
    await writeFile('/proc/self/clear_refs', '5').catch(() => undefined)
    await run(1)
    const fitsTwo = privateMemory() + 3 * (await peakAboveCurrent()) < memoryLimit()
    const ranTwo =
      fitsTwo &&
      (await run(2).then(
        () => true,
        () => false,
      ))
    endProfiling()
    if (!ranTwo) return undefined
    try {
      const [file = ''] = await readdir(this.#dir)
      const events = z.array(z.unknown()).parse(JSON.parse(await readFile(join(this.#dir, file), 'utf8')))
      return largestGrowth(events.flatMap((event) => NodeEvent.safeParse(event).data ?? []))
    } catch {
      return undefined
    }
  }

  async remove(): Promise<void> {
    await rm(this.#dir, { recursive: true, force: true })
  }
}

async function peakAboveCurrent(): Promise<number> {
  const status = await readFile('/proc/self/status', 'utf8').catch(() => '')
  const kibibytes = (field: string) => Number(new RegExp(`^${field}:\\s*(\\d+)`, 'm').exec(status)?.[1] ?? 0)
  return 1024 * (kibibytes('VmHWM') - kibibytes('VmRSS'))
}

function largestGrowth(events: readonly z.infer<typeof NodeEvent>[]): number {
  const first = new Map<string, number>()
  let growth = 0
  for (const { name, args } of events) {
    // A node whose output is the same size as its input usually runs in place.
    const bytes = args.output_size + (args.activation_size === args.output_size ? 0 : args.activation_size)
    growth = Math.max(growth, bytes - (first.get(name) ?? bytes))
    first.set(name, bytes)
  }
  return growth
}
