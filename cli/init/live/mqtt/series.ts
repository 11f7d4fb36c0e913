// Finds the cells in which the collector would mix several series. A cell takes the values of one property and device,
// whether a step averages them, one overwrites the other, or they alternate from row to row.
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

/** In the order in which they are tried as the device. A name is that of a measurement, a record or a sender. */
const KEY_KINDS = ['tag', 'text', 'name', 'integer', 'level', 'number'] as const
type KeyKind = (typeof KEY_KINDS)[number]

export interface Mix {
  /** The path of the field in which the series differ, or the number of the topic's level. */
  readonly key: string
  readonly kind: KeyKind
  readonly texts: Set<string>
  /** The indexes of the mixed properties. */
  readonly places: Set<number>
  /** Otherwise the field may also be a state. */
  readonly isSure: boolean
  /** Set if the texts come at no steady rate, as the states of the mixed series would. */
  readonly isIrregular?: boolean
}

export interface SeriesOptions {
  readonly properties: readonly PropertyFields[]
  readonly batch: string | undefined
  /** Whether a field cannot tell series apart, such as the time or the label. */
  readonly isExempt: (path: string) => boolean
  readonly isIgnored: (place: number) => boolean
}

/** The values of one property and device. */
type Track = readonly ReplayedValue[]
type Found = Omit<Mix, 'places' | 'texts'> & { readonly texts: readonly string[] }

/** A cycle of states looks just like machines that take turns, so this name turns the verdict into a question. */
const STATE_NAME = /(?:state|status|mode|phase|step|event)$/i
const SELECTORS = /^(?:\[[^\]]*\]\.)+/

/** `collisions` are the other properties that seem to have several series, although no field tells these apart. */
export function findMixes(
  values: readonly ReplayedValue[],
  options: SeriesOptions,
): { mixes: Mix[]; collisions: string[] } {
  const mixes = new Map<string, Mix>()
  const add = (tracks: readonly Track[], found: Found): void => {
    const id = `${found.kind} ${found.isSure} ${found.key}`
    const mix = mixes.get(id) ?? { ...found, texts: new Set<string>(), places: new Set<number>() }
    mixes.set(id, mix)
    for (const text of found.texts) mix.texts.add(text)
    for (const [first] of tracks) mix.places.add(first?.place ?? -1)
  }
  const tracks = listTracks(values, options)
  for (const track of tracks) for (const found of compareNames(track, options)) add([track], found)
  // Properties that arrive together are examined once, so that wide messages cost no more for each field.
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

/** Whether one message has different values for the same time, or a value's place in its instant acts as a key. */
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

/** A word that all series share, such as the name of their site, loses nothing. */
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

/** In Sparkplug B, a level has the type of the message. */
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
    // A value cannot tell its own series apart, unless it is a name that comes together with other names.
    if (columns.every(({ path }) => path === key) && pattern.timing !== 'simultaneous') return []
    const isState = STATE_NAME.test(key) || distinct.every((text) => SWITCH_WORDS.has(text.toLowerCase()))
    const isSure = decide(pattern, kind, isState)
    return isSure === undefined ? [] : { key, kind, texts: distinct, isSure, isIrregular: !pattern.isRegular }
  })
}

/** Returns undefined for a constant, and for a field whose values rarely repeat. */
function classify(key: string, all: readonly unknown[], hasTags: boolean): KeyKind | undefined {
  const { size } = new Set(all)
  if (size < 2) return undefined
  if (hasTags && (key === 'name' || key.startsWith('tags.'))) return key === 'name' ? 'name' : 'tag'
  if (2 * size > all.length) return undefined
  // Line protocol and some gateways send measurements as texts.
  if (all.every((value) => /^\d+$/.test(String(value)))) return 'integer'
  return all.some((value) => typeof value === 'string' && value.trim() !== '' && !isNumber(value.trim()))
    ? 'text'
    : 'number'
}

/** Returns whether the field surely tells series apart, or undefined if it is a state or a measurement. */
function decide(pattern: Pattern, kind: KeyKind, isStateName: boolean): boolean | undefined {
  const { timing, isRegular } = pattern
  const isSimultaneous = timing === 'simultaneous'
  if (kind === 'name') return true
  if (kind === 'integer' || kind === 'number') return decideNumber(pattern, kind)
  if (isStateName) return isRegular || isSimultaneous ? isRegular && isSimultaneous : undefined
  return kind === 'tag' ? timing !== 'successive' : decideText(pattern)
}

/** A fraction is never sure, because a measurement that has not changed yet would be taken for a key. */
function decideNumber(pattern: Pattern, kind: KeyKind): boolean | undefined {
  const { timing, isRegular, hasOneRhythm } = pattern
  // The measurements of one sender change at random too, but its messages keep their rhythm.
  const mayBeKey = isRegular || (timing === 'irregular' && !hasOneRhythm)
  return mayBeKey && pattern.separatesValues ? kind === 'integer' && timing === 'simultaneous' : undefined
}

function decideText(pattern: Pattern): boolean | undefined {
  const { timing } = pattern
  if (timing === 'simultaneous' || timing === 'independent') return true
  if (timing === 'turns') return pattern.separatesValues
  return timing === 'irregular' && pattern.separatesValues ? false : undefined
}
