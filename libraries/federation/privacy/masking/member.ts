// A member's steps in double masking (Bonawitz et al. 2017). The caller persists the secrets and the result of each
// step before it sends anything, and takes each step once for a set of secrets.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'

import { split } from 'shamir-secret-sharing'
import * as z from 'zod'

import { LruMap } from '#util/lru-map.ts'
import { memoizeText } from '#util/memoize.ts'

import { MAX_GROUP_MEMBERS } from '../settings.ts'
import { digestSeed, getGroupId, getKeysContext, getThreshold, type Scope } from './group.ts'
import { createAgreement, createSigner, deriveKey, fromText, generateSecret, getPublicKey } from './keys.ts'
import { getPairMasks, getSelfMask, type Mask } from './masks.ts'
import { type Group, type HeldShare, Key, MaskingError, type MemberKeys, type Share } from './messages.ts'

export const Secrets = z.strictObject({ exchangeSecret: Key, maskSecret: Key, seed: Key, roundingSeed: Key })
export type Secrets = z.infer<typeof Secrets>

export interface Membership {
  readonly node: string
  readonly group: Group
  readonly secrets: Secrets
}

/** A share of 32 bytes, and its coordinate. */
const SHARE_BYTES = 33
const NONCE_BYTES = 12
const TAG_BYTES = 16

/** Caches the last signer, because a pod always signs with the same identity key. */
const getSigner = memoizeText(createSigner)

/**
 * Caches the key agreement with each peer, because both encrypting and decrypting shares need it. The cache lasts until
 * the pod joins its next group, for which it has a new exchange secret.
 */
const getExchange = memoizeText((exchangeSecret) => {
  const agree = createAgreement(exchangeSecret)
  const agreed = new LruMap<Buffer>(MAX_GROUP_MEMBERS)
  return (peerKey: string) => agreed.getOrInsertComputed(peerKey, () => agree(peerKey))
})

export function createKeys(
  scope: Scope,
  node: string,
  identitySecret: string,
): { secrets: Secrets; keys: MemberKeys } {
  const secrets = {
    exchangeSecret: generateSecret(),
    maskSecret: generateSecret(),
    seed: generateSecret(),
    roundingSeed: generateSecret(),
  }
  const keys = {
    exchangeKey: getPublicKey('X25519', secrets.exchangeSecret),
    maskKey: getPublicKey('X25519', secrets.maskSecret),
    seedDigest: digestSeed(secrets.seed),
  }
  const signature = getSigner(identitySecret)(getKeysContext(scope, node, keys))
  return { secrets, keys: { ...keys, signature } }
}

/** Splits the seed and the mask key, and seals a share of both for each other member. `own` stays on the node. */
export async function createShares({
  node,
  group,
  secrets,
}: Membership): Promise<{ own: string; sealed: Share[] }> {
  const count = group.members.length
  const splitSecret = async (secret: string) =>
    await split(new Uint8Array(fromText(secret)), count, getThreshold(count))
  const seeds = await splitSecret(secrets.seed)
  const maskKeys = await splitSecret(secrets.maskSecret)
  const id = getGroupId(group)
  const agree = getExchange(secrets.exchangeSecret)
  let own = ''
  const sealed: Share[] = []
  for (const [index, peer] of group.members.entries()) {
    const plain = Buffer.concat([seeds[index] as Uint8Array, maskKeys[index] as Uint8Array])
    if (peer.node === node) {
      own = plain.toString('base64url')
      continue
    }
    const key = deriveKey(agree(peer.keys.exchangeKey), ['share', id, node, peer.node])
    sealed.push({ node: peer.node, share: seal(key, plain) })
  }
  return { own, sealed }
}

/**
 * Returns the shares that this member holds, with its own. A share decrypts only if its sender joined this very group,
 * and no other share counts toward the threshold, so keys that the hub replays from another group gain it nothing.
 */
export function openShares(
  { node, group, secrets }: Membership,
  own: string,
  sealed: readonly Share[],
): HeldShare[] {
  const id = getGroupId(group)
  const agree = getExchange(secrets.exchangeSecret)
  const held: HeldShare[] = [{ node, share: own }]
  for (const { node: sender, share } of sealed) {
    const peer = group.members.find((member) => member.node === sender)
    if (!peer || held.some((of) => of.node === sender))
      throw new MaskingError(`${sender} is not another member, or has two shares`)
    const plain = unseal(deriveKey(agree(peer.keys.exchangeKey), ['share', id, sender, node]), share)
    const isValid = plain?.length === 2 * SHARE_BYTES
    held.push({ node: sender, ...(isValid && { share: plain.toString('base64url') }) })
  }
  requireThreshold(group, held, 'sent valid shares')
  return held
}

/** The member's own mask, and one for each peer that sent shares. */
export function getMemberMasks({ node, group, secrets }: Membership, held: readonly HeldShare[]): Mask[] {
  const id = getGroupId(group)
  const peers = group.members.filter((peer) => peer.node !== node && held.some((of) => of.node === peer.node))
  return [getSelfMask(id, secrets.seed), ...getPairMasks(id, { node, maskSecret: secrets.maskSecret }, peers)]
}

/**
 * Reveals the share of each survivor's seed, and of each other member's mask key. Answers for two different lists
 * would reveal both secrets of a member, and with them its update.
 */
export function answerUnmasking(
  { node, group }: Pick<Membership, 'node' | 'group'>,
  held: readonly HeldShare[],
  survivors: readonly string[],
): Share[] {
  const stranger = survivors.find((survivor) => !held.some((of) => of.node === survivor))
  if (stranger !== undefined) throw new MaskingError(`the survivor ${stranger} sent no share to this node`)
  if (!survivors.includes(node)) throw new MaskingError('this node is not among the survivors')
  const surviving = held.filter((of) => survivors.includes(of.node))
  requireThreshold(group, surviving, 'sent valid shares and an update')
  return held.flatMap(({ node: owner, share }) => {
    if (share === undefined) return []
    const start = survivors.includes(owner) ? 0 : SHARE_BYTES
    return { node: owner, share: fromText(share).toString('base64url', start, start + SHARE_BYTES) }
  })
}

function requireThreshold({ members }: Group, held: readonly HeldShare[], action: string): void {
  const count = held.filter(({ share }) => share !== undefined).length
  const threshold = getThreshold(members.length)
  if (count < threshold)
    throw new MaskingError(`${count} of ${members.length} members ${action}, expected at least ${threshold}`)
}

function seal(key: Buffer, plain: Buffer): string {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]).toString(
    'base64url',
  )
}

function unseal(key: Buffer, sealed: string): Buffer | undefined {
  const bytes = fromText(sealed)
  try {
    const nonce = bytes.subarray(0, NONCE_BYTES)
    const cipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES })
    cipher.setAuthTag(bytes.subarray(-TAG_BYTES))
    return Buffer.concat([cipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()])
  } catch {
    return undefined
  }
}
