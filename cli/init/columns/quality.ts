// Interprets the quality flags of sensor readings, such as Good or Bad, and proposes to drop a file's bad rows.
import { UA_UNCERTAIN } from '#edge-agent/collector/payloads/quality.ts'
import { sum, sumBy } from '#util/sum.ts'
import { type Remark, warn } from '../decisions.ts'
import { formatCells, type Profile, toNumber } from './profile.ts'

/** Matches the names of quality flags, such as `opc_quality`, but not of measurements, such as `sleep_quality`. */
export const QUALITY_NAME =
  /^(?:(?:data|opc|value|reading|tag)[\W_]?)?(?:quality|qc)(?:[\W_]?(?:flag|code|status))?$/i
/** The rules for long tables are looser: each row is one reading, so a column such as `status` rates that reading. */
const RULES = {
  wide: { name: QUALITY_NAME, good: /^good/i, bad: /^(?:bad|uncertain|questionable|suspect|invalid|\d+$)/i },
  long: { name: /quality|^qc|status|valid/i, good: /^(?:good|(?:ok|valid|true)$)/i, bad: /./ },
}
/** In an OPC DA quality, these bits are the status and substatus. */
const DA_STATUS = 0xfc
const DA_GOOD = 0xc0
/** Good, but locally overridden. */
const DA_OVERRIDE = 0xd8
/** OPC DA quality codes below this mean bad or uncertain. Sparkplug B adds the code 500 (STALE) for a stale value. */
const DA_UNUSED = 0x80
const STALE = 500
/** Flags that can only mean a bad reading, unlike a word such as "fault", which may be the machine's state. */
const KNOWN_BAD = /^(?:bad|uncertain|questionable|suspect|invalid|false$)/i

export interface Quality {
  /** Absent if the good values are unknown. */
  readonly where?: Record<string, string[]>
  readonly warning: Remark
}

export interface RatedFlags {
  readonly good: string[]
  readonly others: string[]
  /** Whether the flags in `others` probably all mean a bad reading. `areKnown` is the stricter test. */
  readonly areBad: boolean
  /** Whether every flag in `others` is a standard word or code for "bad", so the column is surely a quality flag. */
  readonly areKnown: boolean
}

export const isQualityName = (name: string, form: keyof typeof RULES): boolean => RULES[form].name.test(name)

/**
 * Sorts flags into good ones and others. Pass all flags at once: only the whole set shows whether 0 is good (OPC UA) or
 * bad (OPC Classic).
 */
export function rateFlags(texts: readonly string[], form: keyof typeof RULES): RatedFlags {
  const rules = RULES[form]
  const isGood = findGoodCodes(texts)
  const { good = [], others = [] } = Object.groupBy(texts, (text) =>
    (isGood?.(toCode(text)) ?? rules.good.test(text)) ? 'good' : 'others',
  )
  const isKnown = (text: string): boolean => {
    const code = toCode(text)
    return (
      KNOWN_BAD.test(text) ||
      (isGood !== undefined && (code < DA_UNUSED || code === STALE || code >= UA_UNCERTAIN))
    )
  }
  const areBad = isGood !== undefined || others.every((text) => rules.bad.test(text))
  return { good, others, areBad, areKnown: others.every(isKnown) }
}

export function proposeQuality(columns: readonly Profile[], form: keyof typeof RULES): Quality | undefined {
  const rules = RULES[form]
  const rating = columns.filter(
    ({ name, kind, values }) => rules.name.test(name) && kind !== 'absent' && values.size > 1,
  )
  let unknown = form === 'long' ? rating[0] : undefined
  for (const column of rating) {
    const { name, values } = column
    const { good, others, areBad } = rateFlags([...values.keys()], form)
    const count = (texts: readonly string[]): number => sumBy(texts, (text) => values.get(text))
    if (others.length === 0) return undefined
    if (good.length > 0) unknown ??= column
    if (count(good) <= count(others) / 2 || !areBad) continue
    const empty = sum(column.missing.values())
    const unrated = empty > 0 ? ` and the ${empty} rows without a value` : ''
    return {
      where: { [name]: good },
      warning: warn(name, `column ${formatCells([name])} seems to rate the readings`, {
        choice: `the ${count(others)} rows with ${formatCells(others)}${unrated} are not used`,
        flag: 'to use them, start again with --set where=null',
      }),
    }
  }
  return (
    unknown && {
      warning: warn(
        unknown.name,
        `column ${formatCells([unknown.name])} may rate the readings, but all of them are used`,
        {
          flag: `to keep only the good ones, start again with --set where.${unknown.name}=VALUE`,
        },
      ),
    }
  )
}

/** Parses a status code, which may be decimal, signed 32-bit, hexadecimal, or Telegraf's `Text (0x0)`. */
function toCode(text: string): number {
  const [, hexadecimal] = /(?:^|\()(0x[\da-f]+)\)?$/i.exec(text) ?? []
  const code = hexadecimal === undefined ? toNumber(text) : Number(hexadecimal)
  return code < -UA_UNCERTAIN ? code + 2 ** 32 : code
}

function findGoodCodes(texts: readonly string[]): ((code: number) => boolean) | undefined {
  const codes = texts.map(toCode)
  if (!codes.every((code) => Number.isInteger(code) && code >= 0)) return undefined
  if (codes.some((code) => code >= UA_UNCERTAIN)) return (code) => code < UA_UNCERTAIN
  return codes.includes(DA_GOOD) ? (code) => [DA_GOOD, DA_OVERRIDE].includes(code & DA_STATUS) : undefined
}
