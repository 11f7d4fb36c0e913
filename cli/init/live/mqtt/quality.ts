// Finds the message field that marks a value as good or bad, such as `quality: "BAD"`, by the same rules as for files.
// The proposed sensor lists the good flags only if the collector's default list would misjudge a flag.
import { GOOD_FLAGS, UA_STATUS, UA_UNCERTAIN } from '#edge-agent/collector/payloads/quality.ts'
import { sumBy } from '#util/sum.ts'
import { formatCells } from '../../columns/profile.ts'
import { isQualityName, rateFlags } from '../../columns/quality.ts'
import { note, type Remark, type SensorFields, warn } from '../../decisions.ts'
import { hasOnlyValues, VALUE_KEYS } from './readings.ts'
import type { Values } from './roles.ts'

export interface ProposedQuality {
  readonly setting: SensorFields['quality']
  /** The paths of the fields that hold the chosen quality flag. */
  readonly paths: readonly string[]
  /** The paths of other fields that may be quality flags, but that the sensor does not use. */
  readonly doubted: readonly string[]
  readonly remarks: readonly Remark[]
}

/** One path in the messages that may hold quality flags. */
interface Place {
  readonly path: string
  readonly name: string
  /** If the flag is an OPC UA status object, the member that is read: `Code`, `Symbol` or node-opcua's `value`. */
  readonly part: string | undefined
  readonly texts: readonly string[]
  readonly isBesideValue: boolean
  /** The number of measured values that this flag would apply to. */
  readonly values: number
}

interface Candidate {
  readonly name: string
  readonly places: readonly Place[]
  readonly setting: NonNullable<SensorFields['quality']>
  readonly others: readonly string[]
  readonly verdict: 'flag' | 'likely' | 'doubt' | 'none'
}

const FLAG_PATH = /^(|.*?\.)(?:(Status(?:Code)?(?!\.value)|statusCode)\.(Code|Symbol|value)|([^.]+))$/
/** Gateways such as Kepware abbreviate "quality" to `q` or `qv`. */
const SHORT_NAME = /^qv?$/i
const VALUE_PATH = new RegExp(`^(.*\\.|)(?:${VALUE_KEYS.join('|')})(?:\\.Body)?(?:\\.\\d+)?$`)
/** Fields that identify a message as OPC UA, because only its DataValue and DataSetMessage have them. */
const UA_FIELD = /(?:^|\.)(?:(?:Source|Server)Timestamp|DataSetWriter(?:Id|Name))$/
/** The lowest good OPC UA status code after 0. A `Status` from 1 to 1023 therefore does not come from OPC UA. */
const UA_DETAIL = 0x400
/** The limits of a sensor's `quality.good`: the number of flags, and the length of each. */
const MAX_GOOD = { flags: 16, length: 64 }
const ASSUMED = note(
  'StatusCode',
  'OPC UA sends a status only with values that are not good, and init has heard none',
  {
    choice: 'the sensor drops any value with a bad Status or StatusCode',
  },
)

/** Chooses the quality field. `excluded` has the fields of `--label` and `--ignore`, which cannot be chosen. */
export function findQuality(
  context: Values,
  total: number,
  excluded: readonly (string | undefined)[],
): ProposedQuality {
  const places = listPlaces(context, total).filter(
    ({ path, name }) => !excluded.includes(path) && !excluded.includes(name),
  )
  const candidates = [...Map.groupBy(places, ({ name }) => name)].map(([name, own]) => judge(name, own))
  const chosen =
    candidates.find(({ verdict }) => verdict === 'flag') ??
    candidates.find(({ verdict }) => verdict === 'likely')
  // The collector treats OPC UA's Status and StatusCode as one field, so choosing either covers both.
  const isCovered = ({ name, verdict }: Candidate): boolean =>
    name === chosen?.name ||
    (verdict === 'flag' && UA_STATUS.test(name) && UA_STATUS.test(chosen?.name ?? ''))
  const doubted = candidates.filter((each) => each.verdict !== 'none' && !isCovered(each))
  const isUa =
    [...context.keys()].some((path) => UA_FIELD.test(path)) ||
    context.get('MessageType')?.[0]?.value === 'ua-data'
  const isAssumed = !chosen && isUa && !excluded.some((name) => UA_STATUS.test(name ?? ''))
  // Both names make the collector check OPC UA's status. Avoid `StatusCode` if the messages use it for something else.
  const field = candidates.some(({ name }) => name === 'StatusCode') ? 'Status' : 'StatusCode'
  const listPaths = (all: readonly Candidate[]): string[] =>
    all.flatMap((each) => each.places.map(({ path }) => path))
  return {
    setting: isAssumed ? { field } : chosen?.setting,
    paths: listPaths(candidates.filter(isCovered)),
    doubted: listPaths(doubted),
    remarks: [
      ...(chosen ? [describe(chosen, context)] : []),
      ...(isAssumed ? [ASSUMED] : []),
      ...doubted.map(describeDoubt),
    ],
  }
}

function listPlaces(context: Values, total: number): Place[] {
  const counts = new Map([...context].map(([path, all]) => [VALUE_PATH.exec(path)?.[1], all.length]))
  return [...context].flatMap(([path, all]) => {
    const [, parent = '', status, part, name = status ?? ''] = FLAG_PATH.exec(path) ?? []
    if (!SHORT_NAME.test(name) && !isQualityName(name, 'long')) return []
    if (all.some(({ reading }) => hasOnlyValues(reading.entry))) return []
    // OPC UA writes a good status as null or {}, if at all.
    const texts = all.map(({ value }) => (value === null && UA_STATUS.test(name) ? '' : String(value).trim()))
    const isBesideValue = counts.has(parent) || part === 'value'
    return { path, name, part, texts, isBesideValue, values: counts.get(parent) ?? total }
  })
}

function judge(name: string, places: readonly Place[]): Candidate {
  const part = ['Code', 'Symbol', 'value'].find((each) => places.some((place) => place.part === each))
  const rated = places.filter((place) => place.part === part)
  const texts = rated.flatMap((place) => place.texts).filter((text) => text !== '')
  const isBesideValue = places.some((place) => place.isBesideValue)
  const { good, others, areKnown } = rate(name, [...new Set(texts)], isBesideValue)
  const isOther = new Set(others)
  const bad = texts.filter((text) => isOther.has(text)).length
  // The collector treats every object as a bad flag, even the good `Status: {Code: 0}`. So point it at `Status.Code`.
  const isInside =
    UA_STATUS.test(name) &&
    ((part !== undefined && good.length > 0) || places.some((place) => place.texts.includes('')))
  const isKept = (text: string): boolean => GOOD_FLAGS.includes(text.toLowerCase())
  const listed = good.filter(({ length }) => length <= MAX_GOOD.length).slice(0, MAX_GOOD.flags)
  const setting = {
    field: isInside ? `${name}.${part ?? 'Code'}` : name,
    ...(listed.length > 0 && (!good.every(isKept) || others.some(isKept)) && { good: listed }),
  }
  // A value without a flag is good.
  const kept =
    Math.max(
      texts.length,
      sumBy(rated, ({ values }) => values),
    ) - bad
  const evidence = { hasGood: good.length > 0, others, areKnown, kept, bad }
  return {
    name,
    places,
    setting,
    others,
    verdict: isBesideValue ? judgeBeside(name, evidence) : judgeAlone(name, evidence),
  }
}

/** Sorts flags into good and other ones. `hint` is a fake flag that makes `rateFlags` apply OPC UA's rules. */
function rate(name: string, texts: readonly string[], isBesideValue: boolean): ReturnType<typeof rateFlags> {
  const isUa = texts.every(
    (text) => text.endsWith('(0x0)') || (UA_STATUS.test(name) && (text === '0' || Number(text) >= UA_DETAIL)),
  )
  const isSwitch =
    isBesideValue &&
    !/status/i.test(name) &&
    texts.includes('1') &&
    texts.every((text) => text === '0' || text === '1')
  if (isSwitch)
    return { good: ['1'], others: texts.filter((text) => text === '0'), areBad: true, areKnown: false }
  const hint = isUa && !texts.includes(String(UA_UNCERTAIN)) ? String(UA_UNCERTAIN) : undefined
  const rated = rateFlags(hint ? [...texts, hint] : texts, 'long')
  return { ...rated, others: rated.others.filter((text) => text !== hint) }
}

interface Evidence extends Pick<Candidate, 'others'> {
  readonly hasGood: boolean
  readonly areKnown: boolean
  /** The numbers of values that the flag would keep and drop. */
  readonly kept: number
  readonly bad: number
}

function judgeBeside(name: string, { areKnown, kept, bad }: Evidence): Candidate['verdict'] {
  // In a field such as `invalid`, true means bad, which is the reverse of the usual meaning.
  if (/invalid/i.test(name)) return 'doubt'
  if (areKnown && (kept > 0 || UA_STATUS.test(name))) return 'flag'
  return kept > bad ? 'likely' : 'doubt'
}

/** Judges a field that is not next to a `value` field. It needs more evidence, as `quality` may then rate a product. */
function judgeAlone(name: string, { hasGood, others, areKnown, kept, bad }: Evidence): Candidate['verdict'] {
  if (!areKnown) return 'none'
  const isUa = others.some(
    (text) => Number(text) >= UA_UNCERTAIN || /^(?:Bad|Uncertain)_?[A-Z][a-z]/.test(text),
  )
  if ((hasGood && SHORT_NAME.test(name)) || (isUa && kept > 0)) return 'flag'
  if (isQualityName(name, 'wide') && kept > bad) return 'likely'
  return hasGood && bad > 0 ? 'doubt' : 'none'
}

function describe({ name, others, verdict }: Candidate, context: Values): Remark {
  const heard = others.length > 0 ? `, unlike ${formatCells(others)}` : ''
  const details = {
    choice: `a value is dropped unless its flag is good${heard}`,
    flag: context.has(name) ? `--ignore ${name} keeps all` : 'to keep all, remove quality from the sensor',
  }
  return verdict === 'flag'
    ? note(name, `field ${name} rates the values`, details)
    : warn(name, `field ${name} seems to rate the values`, details)
}

const describeDoubt = ({ name, others }: Candidate): Remark =>
  warn(
    name,
    `field ${name} may rate the values${others.length > 0 ? ` as ${formatCells(others)}` : ''}, but the sensor does not use it`,
    {
      flag: `to drop bad values, set the sensor's quality: {field: ${name}, good: [VALUE]}`,
    },
  )
