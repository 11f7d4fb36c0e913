// Finds properties in which the collector would mix several series for one device, such as the temperatures of two
// lines. Mixed values are averaged within a step, overwrite each other, or alternate from row to row.
import { SWITCH_WORDS } from '#data-readers/readings/rules.ts'
import type { Entry, TakenValue } from '#edge-agent/collector/payloads/decoder.ts'
import { isNumber } from '#edge-agent/collector/payloads/fields.ts'
import { isSparkplugTopic } from '#edge-agent/collector/payloads/sparkplug.ts'
import type { ReceivedMessage } from '#edge-agent/collector/sources/source.ts'
import type { PropertyFields } from '../sensor.ts'
import { groupIntoInstants, judgeField, type Pattern } from './interleaving.ts'
import { createFieldLister, hasOnlyValues, isInflux } from './readings.ts'

export interface ReplayedValue extends TakenValue {
  readonly node: string
  readonly message: ReceivedMessage
}

/** What can tell series apart, best first. `name` is a measurement's name, and `level` is a level of the topic. */
const KEY_KINDS = ['tag', 'text', 'name', 'integer', 'level', 'number'] as const
type KeyKind = (typeof KEY_KINDS)[number]

export interface Mix {
  /** What tells the series apart: a field's path, such as `line`, or the position of a topic level, such as `2`. */
  readonly key: string
  readonly kind: KeyKind
  readonly texts: Set<string>
  /** The indexes of the mixed properties. */
  readonly places: Set<number>
  /** False if the field may just be a state of one machine, such as its mode. */
  readonly isSure: boolean
  /** Set if the field changes at irregular times. A text field that does so may be a state, so it is tried last. */
  readonly isIrregular?: boolean
}

export interface SeriesOptions {
  readonly properties: readonly PropertyFields[]
  readonly batch: string | undefined
  /** Whether to skip a field when looking for what tells series apart. The time and the label are skipped. */
  readonly isExempt: (path: string) => boolean
  readonly isIgnored: (place: number) => boolean
}

/** The values of one property and device. */
type Track = readonly ReplayedValue[]
type Found = Omit<Mix, 'places' | 'texts'> & { readonly texts: readonly string[] }

/** Field names that suggest a state. They need more evidence, as a cycle of states looks like several machines. */
const STATE_NAME = /(?:state|status|mode|phase|step|event)$/i
const SELECTORS = /^(?:\[[^\]]*\]\.)+/

/** Finds properties that mix series: `mixes` if something tells the series apart, and `collisions` if nothing does. */
export function findMixes(
  values: readonly ReplayedValue[],
  options: SeriesOptions,
): { mixes: Mix[]; collisions: string[] } {
  const mixes = new Map<string, Mix>()
  const add = (tracks: readonly Track[], found: Found): void => {
    const id = `${found.kind} ${found.isSure} ${found.key}`
    const mix = mixes.getOrInsertComputed(id, () => ({
      ...found,
      texts: new Set<string>(),
      places: new Set<number>(),
    }))
    for (const text of found.texts) mix.texts.add(text)
    for (const [first] of tracks) mix.places.add(first?.place ?? -1)
  }
  const tracks = listTracks(values, options)
  for (const track of tracks) for (const found of compareNames(track, options)) add([track], found)
  // Examine properties that arrive in the same messages together, so that the work is not repeated for each one.
  const ids = new Map(values.map(({ entry }, at) => [entry, at]))
  const listFields = createFieldLister(options.batch)
  for (const same of Map.groupBy(tracks, (track) => track.map(({ entry }) => ids.get(entry)).join()).values())
    for (const found of [...compareLevels(same[0] ?? []), ...compareFields(same, listFields, options)])
      add(same, found)
  const rank = ({ kind, isIrregular }: Mix): number =>
    KEY_KINDS.indexOf(kind) + (isIrregular && kind === 'text' ? KEY_KINDS.length : 0)
  const sorted = [...mixes.values()].sort((one, other) => rank(one) - rank(other))
  const collisions = tracks.flatMap((track) => {
    const { place } = track[0] as ReplayedValue
    return sorted.some(({ places }) => places.has(place)) || !collides(track)
      ? []
      : (options.properties[place]?.name ?? '')
  })
  return { mixes: sorted, collisions: [...new Set(collisions)] }
}

/**
 * Whether a track's values alone suggest several series. Either one message has two values for the same time, or the
 * values arrive in bursts such as (10, 90), (11, 91), (12, 92).
 */
function collides(track: Track): boolean {
  const differs = (one: ReplayedValue, other: ReplayedValue | undefined): boolean =>
    one.message === other?.message && one.timeMs === other.timeMs && one.value !== other.value
  if (track.some((each, at) => differs(each, track[at - 1]))) return true
  const { order, ...timing } = groupIntoInstants(
    track.map(({ timeMs, message }) => [timeMs, message.arrivedMs]),
  )
  let turn = 0
  const turns = timing.instants.map((instant, at, all) =>
    String((turn = instant === all[at - 1] ? turn + 1 : 0)),
  )
  const pattern = judgeField(turns, timing, [order.map((at) => track[at]?.value ?? NaN)])
  return pattern.timing === 'simultaneous' && pattern.isRegular && pattern.separatesValues
}

/** Groups the values by node, device and property. It skips constant texts, such as a site's name, which cannot mix. */
function listTracks(values: readonly ReplayedValue[], { properties, isIgnored }: SeriesOptions): Track[] {
  const cells = Map.groupBy(values, ({ node, device, place }) => `${node}/${device}/${place}`)
  return [...cells.values()].filter((track) => {
    const { place, value } = track[0] as ReplayedValue
    return !isIgnored(place) && (!properties[place]?.values || track.some((each) => each.value !== value))
  })
}

function compareNames(track: Track, { properties }: SeriesOptions): Found[] {
  const { place, entry, message } = track[0] as ReplayedValue
  const { name = '', field = name } = properties[place] ?? {}
  const texts = [...new Set(track.map((each) => each.entry.getOrigin?.(field)?.id ?? ''))]
  const key = isInflux(entry) ? 'name' : isSparkplugTopic(message.topic) ? 'sparkplugId' : 'bn'
  if (texts.length > 1) return [{ key, kind: 'name', texts, isSure: true }]
  const units = [...new Set(track.flatMap((each) => each.entry.getOrigin?.(field)?.unit ?? []))]
  return units.length > 1 ? [{ key: 'u', kind: 'name', texts: units, isSure: true }] : []
}

/** Finds topic levels that vary within a track. Sparkplug B topics are skipped, as they vary by message type. */
function compareLevels(track: Track): Found[] {
  const topics = [...new Set(track.map(({ message }) => message.topic))]
    .filter((topic) => !isSparkplugTopic(topic))
    .map((topic) => topic.split('/'))
  return (topics[0] ?? []).flatMap((_, at) => {
    const texts = [...new Set(topics.map((levels) => levels[at] ?? ''))]
    return texts.length > 1 ? { key: String(at + 1), kind: 'level', texts, isSure: true } : []
  })
}

function compareFields(
  tracks: readonly Track[],
  listFields: (entry: Entry) => ReadonlyMap<string, unknown>,
  { properties, isExempt }: SeriesOptions,
): Found[] {
  const [track = []] = tracks
  const live = [...track.entries()].filter(
    ([, { message, entry }]) => !message.isRetained && !hasOnlyValues(entry),
  )
  const { order, ...timing } = groupIntoInstants(
    live.map(([, { timeMs, message }]) => [timeMs, message.arrivedMs]),
  )
  const sorted = order.map((at) => live[at] as [number, ReplayedValue])
  const fields = sorted.map(([, { entry }]) => listFields(entry))
  const columns = tracks.map((own) => {
    const { name = '', field = name, values: words } = properties[own[0]?.place ?? -1] ?? {}
    return {
      path: field.replace(SELECTORS, ''),
      numbers: words ? undefined : sorted.map(([at]) => own[at]?.value ?? NaN),
    }
  })
  const hasTags = sorted.some(([, { entry }]) => isInflux(entry))
  return [...new Set(fields.flatMap((each) => [...each.keys()]))].flatMap((key) => {
    const all = fields.map((each) => (each.get(key) ?? '') as string | number)
    const kind = isExempt(key) ? undefined : classify(key, all, hasTags)
    if (kind === undefined) return []
    const texts = all.map(String)
    const distinct = [...new Set(texts)]
    const pattern = judgeField(
      texts,
      timing,
      columns.flatMap(({ path, numbers }) => (numbers && path !== key ? [numbers] : [])),
    )
    // Skip a message's only field, because there is nothing else to split, unless different values arrive together.
    if (columns.every(({ path }) => path === key) && pattern.timing !== 'simultaneous') return []
    const isState = STATE_NAME.test(key) || distinct.every((text) => SWITCH_WORDS.has(text.toLowerCase()))
    const isSure = decide(pattern, kind, isState)
    return isSure === undefined ? [] : { key, kind, texts: distinct, isSure, isIrregular: !pattern.isRegular }
  })
}

/** Returns the field's kind, or undefined if it cannot name a series because it is constant or rarely repeats. */
function classify(key: string, all: readonly unknown[], hasTags: boolean): KeyKind | undefined {
  const { size } = new Set(all)
  if (size < 2) return undefined
  if (hasTags && (key === 'name' || key.startsWith('tags.'))) return key === 'name' ? 'name' : 'tag'
  if (2 * size > all.length) return undefined
  // Check the digits, not the type, because some gateways and the line protocol deliver numbers as strings.
  if (all.every((value) => /^\d+$/.test(String(value)))) return 'integer'
  return all.some((value) => typeof value === 'string' && value.trim() !== '' && !isNumber(value.trim()))
    ? 'text'
    : 'number'
}

/** Returns true if the field surely separates series, false if it may, and undefined for a state or measurement. */
function decide(pattern: Pattern, kind: KeyKind, isStateName: boolean): boolean | undefined {
  const { timing, isRegular } = pattern
  const isSimultaneous = timing === 'simultaneous'
  if (kind === 'name') return true
  if (kind === 'integer' || kind === 'number') return decideNumber(pattern, kind)
  if (isStateName) return isRegular || isSimultaneous ? isRegular && isSimultaneous : undefined
  return kind === 'tag' ? timing !== 'successive' : decideText(pattern)
}

/** Like `decide`, for numeric fields. It is never sure of a decimal, which may be a slowly changing measurement. */
function decideNumber(pattern: Pattern, kind: KeyKind): boolean | undefined {
  const { timing, isRegular, hasOneRhythm } = pattern
  // If messages come at a steady rate but the number jumps at random, it is one sender's data, not a sender's ID.
  const mayBeKey = isRegular || (timing === 'irregular' && !hasOneRhythm)
  return mayBeKey && pattern.separatesValues ? kind === 'integer' && timing === 'simultaneous' : undefined
}

function decideText(pattern: Pattern): boolean | undefined {
  const { timing } = pattern
  if (timing === 'simultaneous' || timing === 'independent') return true
  if (timing === 'turns') return pattern.separatesValues
  return timing === 'irregular' && pattern.separatesValues ? false : undefined
}
