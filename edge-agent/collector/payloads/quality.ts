// Judges a value by the quality flag that gateways such as Kepware send with it.
import type { Sensor } from '../configuration.ts'
import type { Entry } from './decoder.ts'
import { getField } from './fields.ts'

/** 192 is Good in OPC Classic. 0 is missing, because it means Good in OPC UA and bad everywhere else. */
const GOOD = ['true', '1', '192', 'good']
/** The last name of a path. A dot within a selector separates no names. */
const LAST_NAME = /\.[^.\]]+$/

export function judgeQuality(
  { field, good = GOOD }: NonNullable<Sensor['quality']>,
  valuePath: string,
  { content, envelope }: Entry,
): 'good' | 'bad' | 'unflagged' {
  const parent = LAST_NAME.exec(valuePath)
  const beside = parent ? getField(content, `${valuePath.slice(0, parent.index)}.${field}`) : undefined
  const flag = [beside, getField(content, field), getField(envelope, field)].find(
    (each) => each !== undefined,
  )
  if (flag === undefined) return 'unflagged'
  // Deep nesting would overflow the stack.
  if (typeof flag === 'object') return 'bad'
  const text = (typeof flag === 'string' ? flag.trim() : JSON.stringify(flag)).toLowerCase()
  return good.some((each) => each.toLowerCase() === text) ? 'good' : 'bad'
}
