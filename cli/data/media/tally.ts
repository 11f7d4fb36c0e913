// Counts the formats and sizes of the files that a data set decodes, and names the first files that it skips.
import type { OnSkip } from '#data-readers/folders/encoded-files.ts'
import type { Decoded } from '#data-readers/media/preprocessor.ts'
import { sniffFormat } from '#data-readers/media/sniff.ts'

export interface Range<Value> {
  readonly smallest: Value
  readonly median: Value
  readonly largest: Value
}

export interface FileFacts {
  /** Number of files by format. For audio, the format includes the sample rate and channels. */
  readonly formats: Readonly<Record<string, number>>
  /** Size of the usable files. */
  readonly bytes: number
  /** Width and height, ordered by area. Null for audio. */
  readonly sizes: Range<readonly [number, number]> | null
  /** Null for images. */
  readonly seconds: Range<number> | null
  /** The first few skipped files of each reason. */
  readonly skippedAt: readonly string[]
}

const NAMES_PER_REASON = 3

export class FileTally {
  readonly #formats: Record<string, number> = {}
  readonly #sizes: (readonly [number, number])[] = []
  readonly #seconds: number[] = []
  readonly #skipped = new Map<string, string[]>()
  #bytes = 0

  readonly onDecode = (bytes: Uint8Array, { size, recording }: Decoded): void => {
    const { name = 'unknown' } = sniffFormat(bytes) ?? {}
    const channels = recording?.channels === 1 ? 'mono' : `${recording?.channels} channels`
    const format = recording ? `${name} (${recording.sampleRate} Hz, ${channels})` : name
    this.#formats[format] = (this.#formats[format] ?? 0) + 1
    this.#bytes += bytes.length
    if (size) this.#sizes.push([size.width, size.height])
    if (recording) this.#seconds.push(recording.seconds)
  }

  readonly onSkip: OnSkip = (name, reason, detail) => {
    const names = this.#skipped.getOrInsert(reason, [])
    if (names.length < NAMES_PER_REASON) names.push(`${reason}: ${name}${detail ? ` (${detail})` : ''}`)
  }

  get facts(): FileFacts {
    return {
      formats: this.#formats,
      bytes: this.#bytes,
      sizes: findRange(this.#sizes, ([width, height]) => width * height),
      seconds: findRange(this.#seconds, (seconds) => seconds),
      skippedAt: [...this.#skipped.values()].flat(),
    }
  }
}

function findRange<Value>(values: readonly Value[], measure: (value: Value) => number): Range<Value> | null {
  const sorted = values.toSorted((one, other) => measure(one) - measure(other))
  const smallest = sorted[0]
  const median = sorted[sorted.length >> 1]
  const largest = sorted.at(-1)
  return smallest === undefined || median === undefined || largest === undefined
    ? null
    : { smallest, median, largest }
}
