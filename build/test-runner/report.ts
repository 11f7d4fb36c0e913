// Formats the end of a run: what cost the most, every failure, each stage's result and processor time, and the total.
import { type Failure, formatFailures } from './failures.ts'
import { add, EMPTY_TALLY, formatTally, type Tally } from './tally.ts'

export const RESULTS = '.tributary/test-results'
const MAX_SHOWN = 10

/** A test file, a check, a set-up script or vitest's own process. */
export interface Part {
  readonly stage: string
  readonly name: string
  readonly seconds: number
  /** Includes child processes. */
  readonly processorSeconds: number
  readonly tally: Tally
  readonly failures?: readonly Failure[]
}

/** The whole machine's times during the run. */
export type MachineTimes = Pick<Part, 'seconds' | 'processorSeconds'>

export function formatReport(parts: readonly Part[], machine: MachineTimes): string {
  const failures = parts.flatMap((part) => part.failures ?? [])
  const stages = [...Map.groupBy(parts, ({ stage }) => stage)].map(([stage, each]) => {
    const tally = sumTallies(each)
    const isEmpty = tally.passed + tally.failed + tally.skipped === 0
    return formatRow(sumSeconds(each), isEmpty ? stage : `${stage}: ${formatTally(tally)}`)
  })
  return [
    title(`most processor time (all in ${RESULTS}/times.txt)`),
    formatTimes(parts, MAX_SHOWN),
    failures.length > 0 ? title('failed') + formatFailures(failures) : '',
    title('processor time and results'),
    ...stages,
    formatRow(machine.processorSeconds - sumSeconds(parts), 'test clusters and other programs'),
    formatRow(machine.processorSeconds, `the whole machine, in ${(machine.seconds / 60).toFixed(1)} minutes`),
    // A service that shows only the last lines of a log would otherwise cut off the names.
    ...failures.slice(0, MAX_SHOWN).map(({ test }) => `failed: ${test}\n`),
    `${formatTally(sumTallies(parts))}\n`,
  ].join('')
}

/** Lists the parts with the most processor time first. */
export function formatTimes(parts: readonly Part[], limit = Infinity): string {
  return parts
    .toSorted((a, b) => b.processorSeconds - a.processorSeconds)
    .slice(0, limit)
    .map(({ name, seconds, processorSeconds }) =>
      formatRow(processorSeconds, `${name} (${seconds.toFixed(0)} s elapsed)`),
    )
    .join('')
}

function formatRow(seconds: number, text: string): string {
  return `${seconds.toFixed(1).padStart(6)} s  ${text}\n`
}

export function sumSeconds(parts: readonly Part[]): number {
  return parts.reduce((total, { processorSeconds }) => total + processorSeconds, 0)
}

export function sumTallies(parts: readonly Part[]): Tally {
  return parts.map(({ tally }) => tally).reduce(add, EMPTY_TALLY)
}

export function title(text: string): string {
  return `\n=== ${text}\n`
}
