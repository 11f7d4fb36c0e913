/*
 * Test updates. Each has a one-hot prefix that identifies the participant, then seeded random integers. The integers
 * are small, so float32 sums are exact and mean × n rounds to the correct sum.
 */
import { createHash } from 'node:crypto'

export interface Shape {
  readonly participants: number
  /** Vector length; must exceed the number of participants. */
  readonly length: number
}

export interface Submission {
  readonly seed: string
  readonly round: number
  readonly participant: number
  /** Variant 0 is the participant's real update. Every other variant has different contents. */
  readonly variant: number
}

/** Payload values are from -512 to 511. */
const HALF_RANGE = 512
const BIT_MASK = 2 * HALF_RANGE - 1

export function buildVector({ seed, round, participant, variant }: Submission, shape: Shape): Float32Array {
  const vector = new Float32Array(shape.length)
  vector[participant] = 1
  const key = createHash('sha256').update(`${seed}/${round}/${participant}/${variant}`).digest()
  for (let at = shape.participants, block = 0; at < shape.length; block++) {
    const bytes = createHash('sha512').update(key).update(String(block)).digest()
    for (let byte = 0; byte < bytes.length && at < shape.length; byte += 2) {
      vector[at++] = (bytes.readUInt16LE(byte) & BIT_MASK) - HALF_RANGE
    }
  }
  return vector
}

/** The little-endian wire format. */
export function toBytes(vector: Float32Array): Buffer {
  return Buffer.from(vector.buffer, vector.byteOffset, vector.byteLength)
}

/** Recovers the sum of the updates. `after` is `before` plus their mean, and `weight` is their total weight. */
export function recoverSum(before: Float32Array, after: Float32Array, weight: number): number[] {
  return Array.from(after, (value, at) => (value - (before[at] ?? Number.NaN)) * weight)
}
