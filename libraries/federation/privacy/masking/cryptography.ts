// The steps of the protocol that compute keys, signatures, shares and masks. Pods and the hub always use these. Only a
// simulation passes other functions, and they are in the CLI's code, which neither of those programs may import.
import { checkGroup, hasSignedKeys } from './group.ts'
import { createKeys, createShares, getMemberMasks, openShares } from './member.ts'
import { recoverMasks } from './unmask.ts'

export const CRYPTOGRAPHY = {
  createKeys,
  hasSignedKeys,
  checkGroup,
  createShares,
  openShares,
  getMemberMasks,
  recoverMasks,
} as const

export type Cryptography = typeof CRYPTOGRAPHY

export interface WithCryptography {
  /** Defaults to CRYPTOGRAPHY. */
  readonly cryptography?: Cryptography | undefined
}
