// Helpers for the members of a zone sum, which are the nodes whose updates the sum contains.
import { computeDigest } from '#util/digest.ts'
import type { SumRecord, MemberRecord, UpdateRecord } from '../store/records.ts'

/** A zone sum's key, which is also its directory name. It is unique within the round the sum was trained from. */
export function sumKey(zone: string, offer: string): string {
  return `${zone}/${offer.slice('sha256:'.length)}`
}

/** Digest of a member list, ignoring any other fields of the message. */
export function offerDigest(members: readonly MemberRecord[]): string {
  const list = members.map(({ node, digest, samples, steps, loss }) => [node, digest, samples, steps, loss])
  return computeDigest(Buffer.from(JSON.stringify(list)))
}

export function toMemberUpdates(record: SumRecord): UpdateRecord[] {
  const { tier, offer, countsIn, acceptedMs } = record
  const through = sumKey(tier, offer)
  const shared = { size: 0, acceptedMs, through, ...(countsIn !== undefined && { countsIn }) }
  return record.members.map(({ node, ...facts }) => ({ participant: node, ...facts, ...shared }))
}
