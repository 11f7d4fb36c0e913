// The cryptographic steps of secure aggregation, in one object so that a simulation can replace them. Pods and the hub
// always use the real steps, because they may not import the CLI's code, which contains the replacements.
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
