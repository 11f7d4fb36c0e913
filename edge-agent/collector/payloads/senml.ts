// Decodes JSON SenML packs (RFC 8428). A property selects a record by name; the base name is optional.
import * as z from 'zod'

import { PayloadError, getField } from './fields.ts'
import type { DecoderContext, Entry } from './decoder.ts'
import { type NamedValue, groupByTime, getSelectedNames } from './named-values.ts'

/** Section 4.5.3: smaller times are relative to now. */
const FIRST_ABSOLUTE_SECONDS = 2 ** 28
const VERSION = 10
/** With `device: bn`, the base name is the device name. */
const BASE_NAME = 'bn'
const CONFLICT = 'SenML records with different base names: set device to bn, or use the full name as field'

const Name = z.string().max(256).optional()
const SenmlRecord = z.looseObject({
  bn: Name,
  bt: z.number().optional(),
  bv: z.number().optional(),
  bs: z.number().optional(),
  bver: z.int().max(VERSION).optional(),
  n: Name,
  t: z.number().optional(),
})
type SenmlRecord = z.infer<typeof SenmlRecord>

export function isSenml(content: unknown): boolean {
  const isNamed = (record: unknown) => ['n', 'bn'].some((key) => typeof getField(record, key) === 'string')
  const hasValue = (record: unknown) =>
    ['v', 'vb', 'vs', 'vd', 's'].some((key) => getField(record, key) !== undefined)
  return Array.isArray(content) && content.some(isNamed) && content.some(hasValue)
}

export function decodeSenml(content: unknown, arrivedMs: number, { sensor }: DecoderContext): Entry[] {
  if (!Array.isArray(content)) throw new PayloadError('payload is not a SenML pack (a JSON list)')
  const selected = getSelectedNames(sensor)
  const values: NamedValue[] = []
  let base = { bn: '', bt: 0, bv: 0, bs: 0 }
  let baseUnit: unknown
  for (const item of content) {
    const record = parseRecord(item)
    const { bn = base.bn, bt = base.bt, bv = base.bv, bs = base.bs, n = '', t = 0 } = record
    base = { bn, bt, bv, bs }
    baseUnit = record['bu'] ?? baseUnit
    const value = resolveValue(record, base)
    if (value === undefined) continue
    const group = sensor.device === BASE_NAME ? bn.replace(/[:/]$/, '') : undefined
    const unit = record['u'] ?? baseUnit
    const origin = { id: bn + n, conflict: CONFLICT, unit: typeof unit === 'string' ? unit : undefined }
    for (const name of new Set([bn + n, n])) {
      if (selected.has(name)) values.push({ name, value, ...resolveTime(bt + t, arrivedMs), origin, group })
    }
  }
  return groupByTime(values, BASE_NAME)
}

/** An invalid record invalidates the whole pack, because its base fields would apply to later records. */
function parseRecord(item: unknown): SenmlRecord {
  const { data } = SenmlRecord.safeParse(item)
  if (!data)
    throw new PayloadError(
      `a SenML record has an invalid name, time or base field, or a version above ${VERSION}`,
    )
  // Section 4.4: a receiver must reject fields ending in "_" that it does not understand.
  if (Object.keys(data).some((key) => key.endsWith('_')))
    throw new PayloadError('a SenML record has a mandatory extension, which is not supported')
  return data
}

function resolveValue({ n, v, vb, vs, vd, s }: SenmlRecord, { bv, bs }: { bv: number; bs: number }): unknown {
  const add = (value: unknown, base: number) => {
    if (typeof value === 'number') return value + base
    return base === 0 || value === null ? value : NaN
  }
  if (v !== undefined) return add(v, bv)
  if (vd !== undefined) return NaN
  // Section 4.5.4: a missing value counts as zero. A record without a name only sets base fields.
  const implied = n !== undefined && bv !== 0 ? bv : undefined
  return vb ?? vs ?? (s === undefined ? implied : add(s, bs))
}

function resolveTime(seconds: number, arrivedMs: number): { timeMs: number; isRelative: boolean } {
  const isRelative = seconds < FIRST_ABSOLUTE_SECONDS
  return { timeMs: Math.round(seconds * 1000) + (isRelative ? arrivedMs : 0), isRelative }
}
