// The hub's step: turns the members' answers into the masks that cancel what is left in the survivors' sum.
import { combine } from 'shamir-secret-sharing'

import { digestSeed, getGroupId, getThreshold } from './group.ts'
import { fromText, getPublicKey } from './keys.ts'
import { getPairMasks, getSelfMask, type Mask } from './masks.ts'
import type { Group, Member, Share } from './messages.ts'

export interface Unmasking {
  readonly group: Group
  /** The members whose shares were passed on. */
  readonly sharers: readonly string[]
  /** The sharers whose masked updates are in the sum. */
  readonly survivors: readonly string[]
}

/**
 * Returns the masks to apply to the sum of the survivors' words, or undefined while the answers do not suffice. Every
 * secret is checked against its owner's signed keys, so a wrong share cannot corrupt the sum.
 */
export async function recoverMasks(
  { group, sharers, survivors }: Unmasking,
  answers: readonly (readonly Share[])[],
): Promise<Mask[] | undefined> {
  const id = getGroupId(group)
  const threshold = getThreshold(group.members.length)
  const surviving = group.members.filter(({ node }) => survivors.includes(node))
  const masks: Mask[] = []
  for (const member of group.members.filter(({ node }) => sharers.includes(node))) {
    const { node } = member
    const shares = answers.flatMap((answer) => answer.find((of) => of.node === node)?.share ?? [])
    const hasSurvived = surviving.includes(member)
    const secret = await reconstruct(shares, threshold, hasSurvived ? isSeedOf(member) : isMaskKeyOf(member))
    if (secret === undefined) return undefined
    // The masks that a dropout would have added cancel those that the survivors added for it.
    if (hasSurvived) masks.push({ ...getSelfMask(id, secret), sign: -1 })
    else masks.push(...getPairMasks(id, { node, maskSecret: secret }, surviving))
  }
  return masks
}

function isSeedOf({ keys }: Member): (secret: string) => boolean {
  return (secret) => digestSeed(secret) === keys.seedDigest
}

function isMaskKeyOf({ keys }: Member): (secret: string) => boolean {
  return (secret) => getPublicKey('X25519', secret) === keys.maskKey
}

/** Tries each run of `threshold` neighboring shares. If there is a spare share, one run omits any single bad one. */
async function reconstruct(
  texts: readonly string[],
  threshold: number,
  isRight: (secret: string) => boolean,
): Promise<string | undefined> {
  if (texts.length < threshold) return undefined
  const shares = texts.map((text) => new Uint8Array(fromText(text)))
  const ring = [...shares, ...shares]
  const runs = shares.length === threshold ? 1 : shares.length
  for (let first = 0; first < runs; first++) {
    const bytes = await combine(ring.slice(first, first + threshold)).catch(() => undefined)
    const secret = bytes?.length === 32 ? Buffer.from(bytes).toString('base64url') : undefined
    if (secret !== undefined && isRight(secret)) return secret
  }
  return undefined
}
