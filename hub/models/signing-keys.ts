import { createPublicKey, type KeyObject } from 'node:crypto'
import { type Live, resolveLive } from '#util/live.ts'

export interface SigningKeys {
  /** Ed25519 private key that signs published versions. */
  readonly signingKey: Live<KeyObject>
  /** The public keys that are not retired. Default: that of `signingKey`. */
  readonly trustedKeys?: Live<readonly KeyObject[]> | undefined
}

export function listTrustedKeys({ signingKey, trustedKeys }: SigningKeys): readonly KeyObject[] {
  return trustedKeys ? resolveLive(trustedKeys) : [createPublicKey(resolveLive(signingKey))]
}
