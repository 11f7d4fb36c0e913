// Counts the samples that a node's collected rows make, and says why the other rows make none.
import type { LogMatches } from '#data-readers/read-delayed-labels.ts'
import { readTable } from '#data-readers/read.ts'
import { countHeldOut } from '#data-readers/split.ts'
import { splitAtTime } from '#data-readers/windows/time-split.ts'
import { SKIP_REASONS, type SkipReason } from '#federation/wire/reports/skipped.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'
import { getReport, hasFiles, readSharedData, toConfiguration } from '#simulation/fleet/tables.ts'
import { countOf } from '#util/text/count.ts'

export interface SampleCount {
  readonly samples: number
  /** Such as `55 samples (not used: 341 rows without a label)`. */
  readonly text: string
}

const FIRST_ROWS = 2_000
/** Short texts for the usual reasons why a row makes no sample. The last two occur only with an event log. */
const CAUSES: Readonly<Record<string, string>> = {
  noLabel: 'without a label',
  missingLabel: 'without a label',
  missingValue: 'with a missing input',
  gap: 'with a gap in the window',
  uncovered: 'outside the period that the event log covers',
  beforeHeldOut: 'whose label reaches into the held-out period',
}

/** Reads only the first rows if they give `minSamples`, because reading delays this process's broker and hub. */
export async function countUpTo(
  file: string,
  dataset: Candidate['dataset'],
  { lastRow, minSamples }: { lastRow: number; minSamples: number },
): Promise<SampleCount> {
  if (lastRow > FIRST_ROWS && !hasFiles(dataset)) {
    const options = { ...toConfiguration(file, dataset), ends: { rows: FIRST_ROWS } }
    const first = await readTable(file, dataset.labelColumns, options).catch(() => undefined)
    if (first && first.rows >= minSamples) return describe(first.rows, {})
  }
  const { samples, skipped } = getReport(await readSharedData([file], dataset))
  return describe(samples, skipped)
}

/** Counts samples that an event log labels. Events are rare, so the count is 0 until the training labels differ. */
export async function countWithEvents(
  file: string,
  dataset: Candidate['dataset'],
  holdoutFraction: number,
): Promise<SampleCount> {
  const configuration = toConfiguration(file, dataset)
  let matches: LogMatches | undefined
  const { rows, labels, spans, skipped } = await readTable(file, dataset.labelColumns, {
    ...configuration,
    grows: configuration.reread === 'EachRound',
    onMatches: (found) => (matches = found),
  })
  const { training, heldOut } = splitAtTime(spans ?? new Float64Array(), countHeldOut(rows, holdoutFraction))
  // The reader counts rows outside the event log's period as `noLabel`. Report them separately.
  const uncovered = matches?.countUncovered() ?? 0
  const causes = { ...skipped, noLabel: (skipped?.noLabel ?? 0) - uncovered, uncovered }
  const samples = training.length + heldOut.length
  if (new Set(Array.from(training, (sample) => labels[sample])).size > 1)
    return describe(samples, { ...causes, beforeHeldOut: rows - samples })
  const { text } = describe(rows, causes)
  return {
    samples: 0,
    text: `${text}, but those before the held-out period do not differ in their label yet`,
  }
}

function describe(samples: number, skipped: Readonly<Record<string, number>>): SampleCount {
  const causes = Object.entries(skipped)
    .filter(([, count]) => count > 0)
    .sort(([, one], [, other]) => other - one)
    .map(([reason, count]) => {
      const cause = CAUSES[reason] ?? `skipped as ${reason}: ${SKIP_REASONS[reason as SkipReason].meaning}`
      return `${countOf(count, 'row')} ${cause}`
    })
  const text = countOf(samples, 'sample')
  return { samples, text: causes.length > 0 ? `${text} (not used: ${causes.join(', ')})` : text }
}
