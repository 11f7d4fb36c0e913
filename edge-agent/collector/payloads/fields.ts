// Looks up fields in a decoded message and converts them to numbers. Error messages must not quote values.
import { isOutOfRange, SWITCH_WORDS } from '#data-readers/readings/rules.ts'
import type { Property } from '../configuration.ts'

const NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/
/** LIST[KEY=VALUE].REST, where LIST and REST may be absent. */
const SELECTOR = /^([^[]*)\[([^=\]]+)=([^\]]*)\](?:\.(.+))?$/

/** A decoder puts this in place of a value that its sender marks as bad. */
export const MARKED_BAD = Symbol('bad')

/** Thrown when a message, or part of a message, yields no reading or no value. */
export class PayloadError extends Error {
  override readonly name = 'PayloadError'
  /** The skip reason under which the error is counted; see SensorSink.skip. */
  readonly reason: string

  constructor(message: string, reason = 'invalidPayload') {
    super(message)
    this.reason = reason
  }
}

export function isNumber(text: string): boolean {
  return NUMBER.test(text)
}

export function hasFields(content: unknown): content is object {
  return typeof content === 'object' && content !== null
}

/**
 * `path` is a dot-separated list of names. A name may itself contain dots. [KEY=VALUE] selects a list entry or tests an
 * object. Throws PayloadError if a selector matches several entries.
 */
export function getField(content: unknown, path: string): unknown {
  const found = findFields(content, path)
  if (found.length > 1)
    throw new PayloadError(`field ${path} matches several list entries: set batch to that list`)
  return found[0]
}

export function hasPath(content: unknown, path: string): boolean {
  return findFields(content, path).length > 0
}

export function findFields(content: unknown, path: string): unknown[] {
  const plain = getPlainField(content, path)
  if (plain !== undefined) return [plain]
  const match = path.includes('[') ? SELECTOR.exec(path) : null
  if (!match) return []
  const [, list = '', key = '', expected, rest] = match
  const candidates = list === '' ? content : getPlainField(content, list)
  const matches = (Array.isArray(candidates) ? (candidates as unknown[]) : [candidates]).filter((entry) => {
    const value = getPlainField(entry, key)
    return (typeof value === 'number' || typeof value === 'boolean' ? String(value) : value) === expected
  })
  return rest === undefined ? matches : matches.flatMap((entry) => findFields(entry, rest))
}

function getPlainField(content: unknown, path: string): unknown {
  if (!hasFields(content)) return undefined
  if (Object.hasOwn(content, path)) return (content as Record<string, unknown>)[path]
  const dot = path.indexOf('.')
  return dot < 0 ? undefined : getPlainField(getPlainField(content, path.slice(0, dot)), path.slice(dot + 1))
}

/** Converts and scales a raw value, if there is one. Throws PayloadError for NaN or an unknown string. */
export function toPropertyValue(property: Property, raw: unknown): number | undefined {
  if (raw === undefined || raw === null) return undefined
  const number = typeof raw === 'string' ? parseText(property, raw.trim()) : raw
  const isNumeric = ['number', 'bigint', 'boolean'].includes(typeof number) && Number.isFinite(Number(number))
  const problem = raw === MARKED_BAD ? 'is marked as bad or stale by its sender' : 'is not a number'
  if (!isNumeric) throw new PayloadError(`field ${property.field ?? property.name} ${problem}`)
  if (isOutOfRange(Number(number), property)) throw new PayloadError(`${property.name} is outside validRange`)
  return scaleValue(property, Number(number))
}

export function scaleValue({ name, scale, offset, minimum, maximum }: Property, raw: number): number {
  const value = Math.min(Math.max(raw * scale + offset, minimum ?? -Infinity), maximum ?? Infinity)
  if (!Number.isFinite(value)) throw new PayloadError(`${name} overflows when scaled`)
  return value
}

function parseText({ values }: Property, text: string): number | undefined {
  const mapped = values?.find((entry) => entry.text === text)?.value
  return mapped ?? (isNumber(text) ? Number(text) : SWITCH_WORDS.get(text.toLowerCase()))
}
