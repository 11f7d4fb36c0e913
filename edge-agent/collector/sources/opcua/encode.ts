// Encodes values for an OPC UA node. Manifest payloads must fit exactly; model outputs are rounded. Nothing is
// truncated, wrapped around or clamped.

/** The node does not exist or cannot accept the payload. */
export class MismatchError extends Error {
  override readonly name = 'MismatchError'
}

const signedRange = (bits: bigint) => [-(2n ** (bits - 1n)), 2n ** (bits - 1n) - 1n] as const
const unsignedRange = (bits: bigint) => [0n, 2n ** bits - 1n] as const
const INTEGERS: Readonly<Record<string, readonly [bigint, bigint]>> = {
  Boolean: unsignedRange(1n),
  SByte: signedRange(8n),
  Byte: unsignedRange(8n),
  Int16: signedRange(16n),
  UInt16: unsignedRange(16n),
  Int32: signedRange(32n),
  UInt32: unsignedRange(32n),
  Int64: signedRange(64n),
  UInt64: unsignedRange(64n),
}
const WORDS = new Map(Object.entries({ true: 1, false: 0 }))

/** @param type name of a built-in type */
export function isWritableType(type: string): boolean {
  return type in INTEGERS || ['Float', 'Double', 'String'].includes(type)
}

/** Encodes a payload from the manifest. Throws MismatchError. */
export function encodePayload(payload: string, type: string): unknown {
  if (type === 'String') return payload
  const number = WORDS.get(payload) ?? (payload.trim() === '' ? NaN : Number(payload))
  if (!Number.isFinite(number)) throw new MismatchError(`${type} requires a number, true or false`)
  if (type === 'Boolean') return number !== 0
  if (!(type in INTEGERS)) return encodeFloat(number, type)
  if (!Number.isInteger(number)) throw new MismatchError(`${type} requires an integer`)
  // Parse digit strings directly, because a number has only 53 bits of precision.
  return encodeInteger(BigInt(/^[+-]?\d+$/.test(payload.trim()) ? payload : number), type)
}

/** Encodes a model output: a set point (a plain number) or a JSON prediction. Throws MismatchError. */
export function encodeOutput(payload: string, type: string): unknown {
  if (type === 'String') return payload
  const number = payload.startsWith('{')
    ? (JSON.parse(payload) as { value?: unknown }).value
    : Number(payload)
  if (typeof number !== 'number' || !Number.isFinite(number))
    throw new MismatchError('value is not a finite number')
  return type in INTEGERS ? encodeInteger(BigInt(Math.round(number)), type) : encodeFloat(number, type)
}

function encodeFloat(number: number, type: string): number {
  if (type === 'Float' && !Number.isFinite(Math.fround(number)))
    throw new MismatchError('Float requires -3.4e38 to 3.4e38')
  return number
}

function encodeInteger(integer: bigint, type: string): unknown {
  const [smallest = 0n, largest = 0n] = INTEGERS[type] ?? []
  if (integer < smallest || integer > largest)
    throw new MismatchError(`${type} requires ${smallest} to ${largest}`)
  if (type === 'Boolean') return integer === 1n
  if (!type.endsWith('64')) return Number(integer)
  // The library represents a 64-bit integer as [high, low] 32-bit halves.
  return [integer >> 32n, integer].map((half) => Number(BigInt.asUintN(32, half)))
}
