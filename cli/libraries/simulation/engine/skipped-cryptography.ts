// Stands in for the cryptography of secure aggregation. Virtual devices are honest, so every signature would be valid
// and the masks would cancel exactly. Devices and hub still take each step of the protocol, and updates are still
// rounded, so the results, bytes, times and dropouts are those of real masks. Nothing here hides an update.
import type { Cryptography } from '#federation/privacy/masking/cryptography.ts'
import { generateSecret } from '#federation/privacy/masking/keys.ts'

const SIGNATURE = Buffer.alloc(64).toString('base64url')
/** A placeholder with the length of two real secret shares. The protocol splits it and reveals only one half. */
const SHARE = Buffer.alloc(66).toString('base64url')

export const SKIPPED_CRYPTOGRAPHY: Cryptography = {
  createKeys: () => {
    // Even a fake key must be unique, because the hub rejects a key that it has seen in another group of the round.
    const key = generateSecret()
    return {
      secrets: { exchangeSecret: key, maskSecret: key, seed: key, roundingSeed: key },
      keys: { exchangeKey: key, maskKey: key, seedDigest: key, signature: SIGNATURE },
    }
  },
  hasSignedKeys: () => true,
  checkGroup: () => undefined,
  createShares: ({ node, group }) => {
    const peers = group.members.filter((member) => member.node !== node)
    return Promise.resolve({ own: SHARE, sealed: peers.map((peer) => ({ node: peer.node, share: SHARE })) })
  },
  openShares: ({ node }, own, sealed) => [{ node, share: own }, ...sealed],
  getMemberMasks: () => [],
  // There are no masks to remove. The real function's check for enough shares is not needed, as the hub checks first.
  recoverMasks: () => Promise.resolve([]),
}
