/*
 * The JSON results file behind a report page. Rerunning one part (benchmark program) replaces only that part's rows.
 */
import { z } from 'zod'

import { Plot, type Result, Row } from './rows.ts'

const Part = z.strictObject({
  name: z.string(),
  date: z.string(),
  /** Set only if the part was measured on a different machine from the rest. */
  machine: z.string().optional(),
  /** The software versions that this part was measured with, where they differ from the file's main `versions`. */
  versions: z.record(z.string(), z.string()).optional(),
  rows: z.array(Row).min(1),
  plots: z.array(Plot).default([]),
})
export type Part = z.output<typeof Part>

export const ResultsFile = z.strictObject({
  machine: z.string(),
  versions: z.record(z.string(), z.string()),
  command: z.string(),
  date: z.string(),
  /** The rows of all parts as one flat list. */
  rows: z.array(Row.pick({ name: true, value: true, goal: true, reached: true })),
  /** Sorted by name. */
  parts: z.array(Part),
})
export type ResultsFile = z.output<typeof ResultsFile>

export interface PartResult {
  readonly name: string
  readonly result: Result
}

export interface RunEnvironment {
  readonly machine: string
  readonly versions: Readonly<Record<string, string>>
  readonly command: string
  /** ISO date. */
  readonly date: string
}

export function mergeResults(
  known: ResultsFile | undefined,
  measured: readonly PartResult[],
  { machine, versions, command, date }: RunEnvironment,
): ResultsFile {
  const others = (known?.parts ?? []).filter(({ name }) => !measured.some((part) => part.name === name))
  const mainMachine = known && others.length > 0 ? known.machine : machine
  const elsewhere = machine === mainMachine ? {} : { machine }
  const peerVersions = Object.fromEntries(measured.flatMap(({ result }) => Object.entries(result.versions)))
  // If some parts did not run again, keep the recorded versions, because those parts were measured with them.
  const mainVersions = { ...versions, ...peerVersions, ...(others.length > 0 && known?.versions) }
  const fresh = measured.map(({ name, result }) => {
    const own = Object.entries({ ...versions, ...result.versions }).filter(
      ([key, version]) => mainVersions[key] !== version,
    )
    const differing = own.length > 0 ? { versions: Object.fromEntries(own) } : {}
    return { name, date, rows: result.rows, plots: result.plots, ...elsewhere, ...differing }
  })
  const parts = [...others, ...fresh].toSorted((a, b) => (a.name < b.name ? -1 : 1))
  return {
    machine: mainMachine,
    versions: mainVersions,
    command,
    date,
    rows: parts.flatMap(({ rows }) =>
      rows.map(({ name, value, goal, reached }) => ({ name, value, goal, reached })),
    ),
    parts,
  }
}
