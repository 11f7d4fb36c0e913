// Finds the cells in which the collector would mix several series. A cell takes the values of one property and device,
// whether a step averages them, one overwrites the other, or they alternate from row to row.
import { SWITCH_WORDS } from '#data-readers/readings/rules.ts'
import type { Entry, TakenValue } from '#edge-agent/collector/payloads/decoder.ts'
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
const KEY_KINDS = ['tag', 'text', 'name', 'integer', 'level'] as const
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

export function findMixes(values: readonly ReplayedValue[], options: SeriesOptions): Mix[] {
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
  return [...mixes.values()].sort((one, other) => rank(one) - rank(other))
}

/** Returns a property's index for each time that one message has different values of it for the same device and time. */
export function findCollisions(values: readonly ReplayedValue[], options: SeriesOptions): number[] {
  const collides = (one: ReplayedValue, other: ReplayedValue | undefined): boolean =>
    one.message === other?.message && one.timeMs === other.timeMs && one.value !== other.value
  return listTracks(values, options).flatMap((track) =>
    track.filter((each, at) => collides(each, track[at - 1])).map(({ place }) => place),
  )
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
  return texts.length > 1 ? [{ key, kind: 'name', texts, isSure: true }] : []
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
    // A value cannot tell its own series apart.
    if (kind === undefined || columns.every(({ path }) => path === key)) return []
    const texts = all.map(String)
    const distinct = [...new Set(texts)]
    const pattern = judgeField(
      texts,
      timing,
      columns.flatMap(({ path, numbers }) => (numbers && path !== key ? [numbers] : [])),
    )
    const isState = STATE_NAME.test(key) || distinct.every((text) => SWITCH_WORDS.has(text.toLowerCase()))
    const isSure = decide(pattern, kind, isState)
    return isSure === undefined ? [] : { key, kind, texts: distinct, isSure, isIrregular: !pattern.isRegular }
  })
}

/** Returns undefined for a constant, a measurement, and an identifier of each message. */
function classify(key: string, all: readonly unknown[], hasTags: boolean): KeyKind | undefined {
  const { size } = new Set(all)
  if (size < 2) return undefined
  if (hasTags && (key === 'name' || key.startsWith('tags.'))) return key === 'name' ? 'name' : 'tag'
  if (2 * size > all.length) return undefined
  // Line protocol and some gateways send measurements as texts.
  if (all.every((value) => /^\d+$/.test(String(value)))) return 'integer'
  return all.some((value) => typeof value === 'string' && Number.isNaN(Number(value))) ? 'text' : undefined
}

/** Returns whether the field surely tells series apart, or undefined if it is a state. */
function decide(pattern: Pattern, kind: KeyKind, isStateName: boolean): boolean | undefined {
  const { timing, isRegular } = pattern
  const isSimultaneous = timing === 'simultaneous'
  if (kind === 'name') return true
  if (kind === 'integer') return isRegular && pattern.separatesValues ? isSimultaneous : undefined
  if (isStateName) return isRegular || isSimultaneous ? isRegular && isSimultaneous : undefined
  return kind === 'tag' ? timing !== 'successive' : decideText(pattern)
}

function decideText(pattern: Pattern): boolean | undefined {
  const { timing } = pattern
  if (timing === 'simultaneous' || timing === 'independent') return true
  if (timing === 'turns') return pattern.separatesValues
  return timing === 'irregular' && pattern.separatesValues ? false : undefined
}
