// Judges a value by the quality flag that gateways such as Kepware send with it.
import type { Sensor } from '../configuration.ts'
import type { Entry } from './decoder.ts'
import { getField } from './fields.ts'

/** 192 is Good in OPC Classic. 0 is missing, because it means Good in OPC UA and bad everywhere else. */
export const GOOD_FLAGS = ['true', '1', '192', 'good']
/** The last name of a path. A dot within a selector separates no names. */
const LAST_NAME = /\.[^.\]]+$/
/** Matches OPC UA's status field. The standard says Status, but some senders use StatusCode or statusCode. */
export const UA_STATUS = /^(?:Status(?:Code)?|statusCode)(?:$|\.)/
/** In an OPC UA status code, one of the two highest bits marks an uncertain or bad value. */
export const UA_UNCERTAIN = 2 ** 30
/** Matches the path of an OPC UA value, such as `heat.Value` or `heat.Value.Body.0`. Captures the prefix `heat.`. */
const UA_VALUE = /^(.*\.|)Value(?:\.Body)?(?:\.\d+)?$/

export function judgeQuality(
  { field, good = GOOD_FLAGS }: NonNullable<Sensor['quality']>,
  valuePath: string,
  { content, envelope }: Entry,
): 'good' | 'bad' | 'unflagged' {
  const parent = LAST_NAME.exec(valuePath)
  const beside = parent ? getField(content, `${valuePath.slice(0, parent.index)}.${field}`) : undefined
  const status = UA_STATUS.test(field) ? findBadStatus(content, valuePath) : undefined
  const flag = [beside, status, getField(content, field), getField(envelope, field)].find(
    (each) => each !== undefined,
  )
  if (flag === undefined) return 'unflagged'
  // Deep nesting would overflow the stack.
  if (typeof flag === 'object') return 'bad'
  const text = (typeof flag === 'string' ? flag.trim() : JSON.stringify(flag)).toLowerCase()
  return good.some((each) => each.toLowerCase() === text) ? 'good' : 'bad'
}

/**
 * Checks both Status and StatusCode, even though the user configures only one. Senders omit the field for good values,
 * so checking only the wrong name would make every value look good.
 */
function findBadStatus(content: unknown, valuePath: string): unknown {
  const [, parent = ''] = UA_VALUE.exec(valuePath) ?? []
  // The status in the header of a DataSetMessage applies to all of its values.
  return [`${parent}Status`, `${parent}StatusCode`, 'Status']
    .map((path) => getField(content, path))
    .map((status) => getField(status, 'Code') ?? getField(status, 'Symbol') ?? status)
    .find((code) =>
      typeof code === 'string'
        ? /^(?:Bad|Uncertain)/.test(code)
        : typeof code === 'number' && code >= UA_UNCERTAIN,
    )
}
