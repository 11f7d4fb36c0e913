// The steps of the protocol that compute keys, signatures, shares and masks. Only a simulation replaces them. Its
// replacements are in the CLI's code, which pods and the hub may not import, so they always use the real steps.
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
