// Counts the samples that get a prediction although they lack a value, because such a prediction deserves less trust.
import { toArrayNames } from '#data-readers/table/arrays.ts'
import { quote } from '#data-readers/table/diagnosis.ts'
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { increment } from '#federation/metrics/statistics/statistic.ts'
import { countOf } from '#util/text/count.ts'
import { formatList } from '#util/text/shorten.ts'
import type { Samples } from './samples.ts'
import type { TracedRows } from './traced-source.ts'

const MAX_LISTED = 10

/** Call this after predicting. Rows without a prediction must not count, and `reasons` is incomplete until then. */
export function describeGaps(
  { rows, features, featureColumns, arrays, numbers, trace }: TracedRows,
  order: Uint32Array | undefined,
  { reasons, noun }: Pick<Samples, 'reasons' | 'noun'>,
  { window, padding }: DatasetConfiguration,
): string[] {
  const names = toArrayNames(featureColumns, arrays)
  const missing = new GapCounts('a missing value')
  const unknown = new GapCounts('a value that is not among the categories')
  for (let at = 0; at < rows; at++) {
    const row = order?.[at] ?? at
    const number = numbers?.[row] ?? row
    for (const [column, name] of names.entries())
      if (Number.isNaN(features[row * names.length + column]) && !padding?.[name])
        (trace.unknown.get(name)?.has(number) ? unknown : missing).latest.set(name, at)
    if (!reasons.has(number))
      for (const kind of [missing, unknown]) kind.addSample(at + 1 - (window?.rows ?? 1))
  }
  return [missing, unknown].flatMap((kind) => kind.describe(noun))
}

class GapCounts {
  /** For each column, the position of the most recent row in which its value was missing or unknown. */
  readonly latest = new Map<string, number>()
  readonly #what: string
  readonly #columns = new Map<string, number>()
  #samples = 0

  constructor(what: string) {
    this.#what = what
  }

  /** `start` is the position of the first row of the sample's window. */
  addSample(start: number): void {
    for (const [name, at] of this.latest)
      if (at < start) this.latest.delete(name)
      else increment(this.#columns, name)
    if (this.latest.size > 0) this.#samples += 1
  }

  describe(noun: string): string[] {
    if (this.#samples === 0) return []
    const columns = [...this.#columns]
      .sort(([, one], [, other]) => other - one)
      .map(([name, count]) => `${count} in ${quote(name)}`)
    const subject = countOf(this.#samples, noun)
    return [`${subject} got a prediction despite ${this.#what}: ${formatList(columns, MAX_LISTED)}`]
  }
}
