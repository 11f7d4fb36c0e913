// A group's identity and threshold, and the checks that a member makes before it joins.
import { MAX_GROUP_MEMBERS } from '../settings.ts'
import { isIssuedBy, readCertifiedKey } from './certificate.ts'
import { type Context, createAgreement, fromText, generateSecret, hashContext, isSignedBy } from './keys.ts'
import { type Group, MaskingError, type Member, type MemberKeys } from './messages.ts'

/** What a member's keys are signed for. */
export interface Scope extends Pick<Group, 'campaign' | 'round'> {
  /** See wire/training-digest.ts. It is never sent: each party verifies the signatures with its own. */
  readonly training: string
}

/** What a pod knows without the hub. */
export interface Expectations extends Scope {
  readonly node: string
  readonly keys: MemberKeys
  readonly parameters: string
  readonly minMembers: number
  readonly operatorKey: string
}

/**
 * The number of shares that reconstruct a secret, and the fewest updates in a sum. Each member reveals a share of
 * another's seed or of its key, never both, so with more than two thirds the hub gets both only if at least a third of
 * the group helps it. That does not stop a hub that lies about dropouts from getting the keys of a member's peers;
 * see docs/concepts/threat-model.md#limits-of-secure-aggregation.
 */
export function getThreshold(members: number): number {
  return Math.floor((2 * members) / 3) + 1
}

/** 64 hexadecimal digits. All derived keys depend on it, so members who saw different groups share no key. */
export function getGroupId({ campaign, round, parameters, members }: Group): string {
  const entries = members.map(({ node, certificate, keys }) => [node, certificate, ...listKeys(keys)])
  return hashContext(['group', campaign, round, parameters, entries]).toString('hex')
}

export function getKeysContext(
  { campaign, round, training }: Scope,
  node: string,
  keys: Omit<MemberKeys, 'signature'>,
): Context {
  return ['keys', campaign, round, training, node, ...listKeys(keys)]
}

export function digestSeed(seed: string): string {
  return hashContext(['seed', seed]).toString('base64url')
}

let probe: ReturnType<typeof createAgreement> | undefined

/** Whether the certificate's holder signed these keys for this round, and others can agree on secrets with them. */
export function hasSignedKeys(scope: Scope, member: Member): boolean {
  if (!hasValidSignature(scope, member)) return false
  probe ??= createAgreement(generateSecret())
  try {
    probe(member.keys.exchangeKey)
    probe(member.keys.maskKey)
    return true
  } catch {
    return false
  }
}

export function hasEntry({ members }: Group, node: string, keys: MemberKeys): boolean {
  const own = listKeys(keys).join()
  return members.some((member) => member.node === node && listKeys(member.keys).join() === own)
}

/** Throws a MaskingError unless a pod with these expectations may join the group. */
export function checkGroup(group: Group, expected: Expectations): void {
  for (const field of ['campaign', 'round', 'parameters'] as const) {
    if (group[field] !== expected[field])
      throw new MaskingError(`the group is for ${field} ${group[field]}, expected ${expected[field]}`)
  }
  const size = group.members.length
  if (size < expected.minMembers || size > MAX_GROUP_MEMBERS)
    throw new MaskingError(
      `the group has ${size} members, expected ${expected.minMembers} to ${MAX_GROUP_MEMBERS}`,
    )
  if (!hasEntry(group, expected.node, expected.keys))
    throw new MaskingError("the group does not list this node's current keys")
  checkDistinct(group.members)
  for (const member of group.members) checkMember(expected, member, expected.operatorKey)
}

function checkDistinct(members: readonly Member[]): void {
  const identities = new Set<string>()
  let previous = ''
  for (const { node, certificate } of members) {
    if (node <= previous) throw new MaskingError(`the group lists ${node} twice or out of order`)
    previous = node
    // Several texts decode to the same bytes.
    const identity = fromText(readCertifiedKey(certificate) ?? node).toString('hex')
    if (identities.has(identity)) throw new MaskingError(`${node} has the identity key of another member`)
    identities.add(identity)
  }
}

function checkMember(scope: Scope, member: Member, operatorKey: string): void {
  const { node, certificate } = member
  if (!isIssuedBy(operatorKey, certificate, { campaign: scope.campaign, node }))
    throw new MaskingError(`the certificate of ${node} is not the operator's for this campaign and node`)
  if (!hasValidSignature(scope, member))
    throw new MaskingError(
      `the keys of ${node} are not signed by it for round ${scope.round} with this node's graphs and training settings`,
    )
}

function hasValidSignature(scope: Scope, { node, certificate, keys }: Member): boolean {
  const identity = readCertifiedKey(certificate)
  return identity !== undefined && isSignedBy(identity, getKeysContext(scope, node, keys), keys.signature)
}

function listKeys({ exchangeKey, maskKey, seedDigest }: Omit<MemberKeys, 'signature'>): string[] {
  return [exchangeKey, maskKey, seedDigest]
}
