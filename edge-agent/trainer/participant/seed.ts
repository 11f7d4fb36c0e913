// Derives per-node, per-round seeds from the campaign's seed, so that nodes differ and rounds are reproducible.
import { createHash } from 'node:crypto'

/** A 48-bit seed for sample order and Dropout. */
export function roundSeed(campaignSeed: number, round: number, node: string): number {
  return hashParts([campaignSeed, round, node]).readUIntBE(0, 6)
}

/** A 32-bit seed for stochastic rounding of the update. */
export function roundingSeed(campaignSeed: number, round: number, node: string): number {
  return hashParts([campaignSeed, round, node, 'rounding']).readUInt32BE(0)
}

function hashParts(parts: readonly (string | number)[]): Buffer {
  return createHash('sha256').update(JSON.stringify(parts)).digest()
}
