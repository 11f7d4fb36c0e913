/* Result format of benchmarks and fault suites: one row per measurement, with its goal. */
import { writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { parseArgs } from 'node:util'

import { z } from 'zod'

/** Where hardware sets an upper bound, the goal is this fraction of the bound. */
export const SHARE_OF_LIMIT = 0.8

export const Row = z.strictObject({
  /** Short description of the measurement, the compared system and the inputs. */
  name: z.string().min(1),
  /** The measured value, or null if it could not be measured (the note explains why). */
  value: z.number().nullable(),
  /** `x` for a ratio to the compared system; otherwise the unit of value and goal: `points`, `MB`, `rounds`. */
  unit: z.string().default('x'),
  goal: z.number(),
  direction: z.enum(['atLeast', 'atMost']).default('atLeast'),
  reached: z.boolean(),
  /** Raw figures of both systems, Tributary's first. Further details follow a semicolon. */
  note: z.string().default(''),
})
export type Row = z.output<typeof Row>

export const Plot = z.strictObject({
  title: z.string().min(1),
  x: z.string(),
  y: z.string(),
  lines: z
    .array(z.strictObject({ name: z.string(), points: z.array(z.tuple([z.number(), z.number()])) }))
    .min(1),
})
export type Plot = z.output<typeof Plot>

export const Result = z.strictObject({
  rows: z.array(Row).min(1),
  plots: z.array(Plot).default([]),
  /** Versions of the compared systems, by name. */
  versions: z.record(z.string(), z.string()).default({}),
})
export type Result = z.output<typeof Result>

/** Builds a row and computes `reached`, so that all benchmarks evaluate goals the same way. */
export function row(measured: Omit<z.input<typeof Row>, 'reached'>): Row {
  const { value, goal, direction = 'atLeast' } = measured
  const reached = value !== null && (direction === 'atLeast' ? value >= goal : value <= goal)
  return Row.parse({ ...measured, reached })
}

/** Prints the rows and, if `--out` is given, writes them to that file. */
export function report(
  result: z.input<typeof Result>,
  args: readonly string[] = process.argv.slice(2),
): void {
  const parsed = Result.parse(result)
  for (const each of parsed.rows) process.stdout.write(`${formatRow(each)}\n`)
  process.stdout.write(
    `load average ${loadavg()
      .map((load) => load.toFixed(2))
      .join(' ')}\n`,
  )
  const { values } = parseArgs({ args: [...args], options: { out: { type: 'string' } }, strict: false })
  if (typeof values.out === 'string') writeFileSync(values.out, `${JSON.stringify(parsed, null, 2)}\n`)
}

export function formatRow({ name, value, unit, goal, direction, reached, note }: Row): string {
  const figure = value === null ? 'not measured' : formatWithUnit(value, unit)
  const verdict = reached ? 'reached' : 'NOT REACHED'
  const bound = `${direction === 'atLeast' ? '≥' : '≤'} ${formatWithUnit(goal, unit)}`
  return `${name}: ${figure} (goal ${bound}, ${verdict})${note === '' ? '' : `; ${note}`}`
}

/** Formats a value with its unit. Values below 100 get three significant digits; larger values are integers. */
export function formatWithUnit(value: number, unit: string): string {
  const digits = Math.abs(value) >= 100 ? value.toFixed(0) : String(Number(value.toPrecision(3)))
  return unit === 'x' ? `${digits}×` : `${digits} ${unit}`
}
