// Replaces the cryptography of secure aggregation with stubs, to speed up simulations. It hides no update. Results,
// traffic, timing and dropouts stay the same: virtual devices never cheat, real masks would cancel out exactly, and the
// rest of the protocol still runs, including the rounding of updates.
import type { Cryptography } from '#federation/privacy/masking/cryptography.ts'
import { generateSecret } from '#federation/privacy/masking/keys.ts'

const SIGNATURE = Buffer.alloc(64).toString('base64url')
/** A dummy for two secret shares of 33 bytes each. The length must be right, because the protocol splits the pair. */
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
