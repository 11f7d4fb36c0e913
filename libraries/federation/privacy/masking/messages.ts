// What members of a group send each other through the hub. Binary values are base64url strings, so the same shapes
// serve on the wire and in records.
import * as z from 'zod'

import { MAX_GROUP_MEMBERS } from '../settings.ts'

const base64url = (bytes: number) =>
  z
    .string()
    .regex(
      new RegExp(`^[\\w-]{${Math.ceil((bytes * 4) / 3)}}$`),
      `expected ${bytes} bytes in base64url without padding`,
    )

/** 32 bytes: a public key, a private key or a seed. */
export const Key = base64url(32)
const NodeName = z.string().min(1).max(253)

/** A member's public keys for one group. */
export const MemberKeys = z.object({
  /** X25519. Encrypts the shares; its private half is never revealed. */
  exchangeKey: Key,
  /** X25519. Yields the pair masks; its private half is revealed if the member drops out. */
  maskKey: Key,
  /** Lets the hub check the seed that it reconstructs. */
  seedDigest: Key,
  /** By the node's identity key, over the campaign, the round, the training, the node and the fields above. */
  signature: base64url(64),
})
export type MemberKeys = z.infer<typeof MemberKeys>

export const Member = z.object({ node: NodeName, certificate: z.string().max(256), keys: MemberKeys })
export type Member = z.infer<typeof Member>

export const Group = z.object({
  campaign: z.string().max(253),
  round: z.int().min(1),
  /** Digest of the parameters that all members trained from. */
  parameters: z.string().max(128),
  /** In ascending order of `node`, by code unit. */
  members: z.array(Member).max(MAX_GROUP_MEMBERS),
})
export type Group = z.infer<typeof Group>

/**
 * For a sealed share, `node` is the recipient on the way to the hub and the sender on the way back. In an answer to
 * unmasking, it is the member whose secret was split.
 */
export const Share = z.object({ node: NodeName, share: z.string().regex(/^[\w-]{1,128}$/) })
export type Share = z.infer<typeof Share>

export const Shares = z.array(Share).max(MAX_GROUP_MEMBERS)

/** A share that a member holds. `share` is absent if the sender's share did not decrypt. */
export const HeldShare = Share.partial({ share: true })
export type HeldShare = z.infer<typeof HeldShare>

/** A step of the protocol that a member must not take. The message contains no secret. */
export class MaskingError extends Error {
  override readonly name = 'MaskingError'
}
