// The data set's settings that the user gives with `--set`. They take precedence over what `init` proposes.
import { parse } from 'yaml'
import { Dataset } from '#crds/device-profile/dataset.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import { formatList } from '#util/text/shorten.ts'
import { type DatasetFields, type Decision, set, setFields } from './decisions.ts'
import type { InitFlags } from './flags.ts'
import * as z from 'zod'

/** An object may lack fields, which `init` then proposes. */
export type Settings = Omit<DatasetFields, 'time' | 'longForm' | 'labels'> & {
  readonly [Field in 'time' | 'longForm' | 'labels']?: Partial<NonNullable<DatasetFields[Field]>> | undefined
}

export interface Given {
  readonly settings: Settings
  /** The fields that were set to null, which `init` must not propose. */
  readonly removed: readonly string[]
}

/** The flags, with the settings parsed. */
export interface Request extends InitFlags {
  readonly given: Given
  /** The settings of `--events`. */
  readonly ofEvents?: Given
}

type Fields = Record<string, unknown>

/** The others describe no files. */
const SETTABLE = z.object(Dataset.shape).omit({ name: true, sensor: true, report: true })
/** No list of numbers may be longer. */
const MAX_RANGE = 1024

const EVENTS_PREFIX = 'events.'

export function parseAllSettings({
  set: texts = [],
  events,
}: InitFlags): Pick<Required<Request>, 'given' | 'ofEvents'> {
  const ofEvents = texts.filter((text) => text.startsWith(EVENTS_PREFIX))
  if (ofEvents.length > 0 && events === undefined) throw new Error(`--set ${ofEvents[0]}: it needs --events`)
  return {
    given: parseSettings(texts.filter((text) => !ofEvents.includes(text))),
    ofEvents: parseSettings(ofEvents.map((text) => text.slice(EVENTS_PREFIX.length))),
  }
}

export function parseSettings(texts: readonly string[] = []): Given {
  let settings: Fields = {}
  const removed: string[] = []
  for (const text of texts) {
    const [, field, value] = /^([^=]+)=(.*)$/s.exec(text) ?? []
    if (field === undefined || value === undefined)
      throw new Error(`--set ${text}: expected FIELD=VALUE, such as csv.header=temp,load,state`)
    // The keys of these fields are column names, which may have dots.
    const path = /^(where|rename)\.(.+)$/s.exec(field)?.slice(1) ?? field.split('.')
    const schema = findSchema(path)
    if (value === 'null' && path.length === 1) removed.push(field)
    else {
      const nested = path.reduceRight<unknown>(
        (inner, key) => ({ [key]: inner }),
        parseValue(text, value, schema),
      )
      settings = merge(settings, nested as Fields)
    }
  }
  return { settings, removed }
}

/** A setting that a flag also decides must not be overruled in silence. */
export function toRequest(flags: InitFlags, given: Given): Request {
  const { groupBy, labelColumns = [] } = given.settings
  if (groupBy && flags.group !== undefined)
    throw new Error('--group and --set groupBy both name the groups; remove one of them')
  const [label, other] = labelColumns
  if (label !== undefined && flags.label !== undefined)
    throw new Error('--label and --set labelColumns both name the label; remove one of them')
  return { ...flags, given, ...(label !== undefined && other === undefined && { label }) }
}

function findSchema(path: readonly string[]): z.ZodType {
  return path.reduce<z.ZodType>((parent, key) => {
    const schema = unwrap(parent)
    if (schema instanceof z.ZodRecord) return schema.valueType as z.ZodType
    const shape: Record<string, z.ZodType> = schema instanceof z.ZodObject ? schema.shape : {}
    const names = Object.keys(shape)
    if (names.includes(key)) return shape[key] as z.ZodType
    const hint =
      names.length === 0 ? '; give the whole value in YAML' : `; the fields are ${formatList(names, 30)}`
    throw new Error(`--set ${path.join('.')}: there is no field ${key}${suggestNames(key, names) || hint}`)
  }, SETTABLE)
}

function unwrap(schema: z.ZodType): z.ZodType {
  return schema instanceof z.ZodOptional || schema instanceof z.ZodDefault
    ? unwrap(schema.unwrap() as z.ZodType)
    : schema
}

/** Takes the first reading that fits the field, so that a shell's user needs neither brackets nor quotes. */
function parseValue(setting: string, text: string, schema: z.ZodType): unknown {
  const items = text.split(',').map((item) => item.trim())
  const isList = unwrap(schema) instanceof z.ZodArray
  const plain = /^[[{]/.test(text) ? [] : [items.flatMap(expandRange), items]
  const readings = [parseYaml(text), ...(isList ? plain : [text, text.replaceAll('\\t', '\t')])]
  const found = readings.find((value) => value !== undefined && schema.safeParse(value).success)
  if (found !== undefined) return found
  const [issue] = schema.safeParse(readings[isList && plain.length > 0 ? 1 : 0] ?? text).error?.issues ?? []
  throw new Error(`--set ${setting}: ${[...(issue?.path.map(String) ?? []), issue?.message].join(': ')}`)
}

function parseYaml(text: string): unknown {
  try {
    return parse(text, { maxAliasCount: 0, logLevel: 'error' }) ?? undefined
  } catch {
    return undefined
  }
}

function expandRange(item: string): unknown[] {
  const [first = NaN, last = NaN] = /^(\d+)-(\d+)$/.exec(item)?.slice(1).map(Number) ?? []
  const length = Math.min(last - first, MAX_RANGE) + 1
  return length > 0
    ? Array.from({ length }, (_, at) => first + at)
    : [/^-?[1-9]\d*$|^0$/.test(item) ? Number(item) : item]
}

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

function merge(base: Fields, added: Fields): Fields {
  const entries = Object.entries(added).map(([key, value]) => {
    const known = base[key]
    return [key, isObject(known) && isObject(value) ? merge(known, value) : value] as const
  })
  return { ...base, ...Object.fromEntries(entries) }
}

/** The user's `missing` and `columns` are added to the proposed ones, which the other cells still need. */
export function applySettings(dataset: DatasetFields, { settings, removed }: Given): Decision[] {
  const proposed: DatasetFields = Object.fromEntries(
    Object.entries(dataset).filter(([field]) => !removed.includes(field)),
  )
  const missing = new Set([proposed, settings].flatMap((each) => each.missing ?? []))
  const columns = Map.groupBy(
    [proposed, settings].flatMap((each) => each.columns ?? []),
    ({ name }) => name,
  )
  const merged: Fields = {
    ...merge(proposed, settings),
    missing: [...missing],
    columns: [...columns.values()].map((same) => same.reduce((one, other) => ({ ...one, ...other }))),
  }
  return [
    ...removed.map((field) => set(`dataset.${field as keyof DatasetFields}`, undefined)),
    ...setFields('dataset', Object.fromEntries(Object.keys(settings).map((field) => [field, merged[field]]))),
  ]
}
