// Proposes to keep only the good readings, if a column rates them.
import { sum, sumBy } from '#util/sum.ts'
import { formatCells, type Profile, toNumber } from './profile.ts'

/** A name such as sleep_quality is that of a measurement. */
export const QUALITY_NAME =
  /^(?:(?:data|opc|value|reading|tag)[\W_]?)?(?:quality|qc)(?:[\W_]?(?:flag|code|status))?$/i
/** A long table has nothing but readings, so there a status rates the reading too. */
const RULES = {
  wide: { name: QUALITY_NAME, good: /^good/i, bad: /^(?:bad|uncertain|questionable|suspect|invalid|\d+$)/i },
  long: { name: /quality|^qc|status|valid/i, good: /^(?:good|(?:ok|valid|true)$)/i, bad: /./ },
}
/** In an OPC UA status code, one of the two highest bits marks an uncertain or bad value. */
const UA_UNCERTAIN = 2 ** 30
/** In an OPC DA quality, these bits are the status and substatus. */
const DA_STATUS = 0xfc
const DA_GOOD = 0xc0
/** Good, but locally overridden. */
const DA_OVERRIDE = 0xd8

export interface Quality {
  /** Absent if the good values are unknown. */
  readonly where?: Record<string, string[]>
  readonly warning: string
}

export function proposeQuality(columns: readonly Profile[], form: keyof typeof RULES): Quality | undefined {
  const rules = RULES[form]
  const rating = columns.filter(
    ({ name, kind, values }) => rules.name.test(name) && kind !== 'absent' && values.size > 1,
  )
  let unknown = form === 'long' ? rating[0] : undefined
  for (const column of rating) {
    const { name, values } = column
    const isGood = findGoodCodes(column)
    const { good = [], others = [] } = Object.groupBy(values.keys(), (text) =>
      (isGood?.(toCode(text)) ?? rules.good.test(text)) ? 'good' : 'others',
    )
    const count = (texts: readonly string[]): number => sumBy(texts, (text) => values.get(text))
    if (others.length === 0) return undefined
    if (good.length > 0) unknown ??= column
    const areBad = isGood !== undefined || others.every((text) => rules.bad.test(text))
    if (count(good) <= count(others) / 2 || !areBad) continue
    const empty = sum(column.missing.values())
    const unrated = empty > 0 ? ` and the ${empty} rows without a value` : ''
    return {
      where: { [name]: good },
      warning: `column ${formatCells([name])} seems to rate the readings, so the ${count(others)} rows with ${formatCells(others)}${unrated} are not used; to use them, start again with --set where=null`,
    }
  }
  return (
    unknown && {
      warning: `column ${formatCells([unknown.name])} may rate the readings, but all of them are used; to keep only the good ones, start again with --set where.${unknown.name}=VALUE`,
    }
  )
}

/** Exports also write the 32 bits of a code with a sign, or in hexadecimal. */
function toCode(text: string): number {
  const code = /^0x[\da-f]+$/i.test(text) ? Number(text) : toNumber(text)
  return code < -UA_UNCERTAIN ? code + 2 ** 32 : code
}

function findGoodCodes({ values }: Profile): ((code: number) => boolean) | undefined {
  const codes = [...values.keys()].map(toCode)
  if (!codes.every((code) => Number.isInteger(code) && code >= 0)) return undefined
  if (codes.some((code) => code >= UA_UNCERTAIN)) return (code) => code < UA_UNCERTAIN
  return codes.includes(DA_GOOD) ? (code) => [DA_GOOD, DA_OVERRIDE].includes(code & DA_STATUS) : undefined
}
