// Validates an edge controller's member list. Each member must meet the same limits as a direct update.
import { isDigest } from '#util/digest.ts'
import type { IntermediateOffer, Member } from '#federation/wire/generated/tributary.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { MAX_METRIC, MAX_SAMPLES, MAX_STEPS } from '#federation/coordinator/updates/bounds.ts'
import type { OfferRecord } from '#federation/coordinator/store/records.ts'

const MAX_MEMBERS = 20_000
const MAX_SECONDS = 366 * 24 * 3600

export function validateOffer({ tier, members }: IntermediateOffer): OfferRecord {
  if (members.length === 0 || members.length > MAX_MEMBERS) {
    throw invalidOfferError(`it has ${members.length} members; expected 1 to ${MAX_MEMBERS}`)
  }
  for (const [index, member] of members.entries()) {
    const problem = validateMember(member, members[index - 1])
    if (problem !== undefined) throw invalidOfferError(`member "${member.node.slice(0, 64)}": ${problem}`)
  }
  const list = members.map(({ node, digest, samples, steps, loss, norm, seconds = -1 }) => ({
    node,
    digest,
    samples,
    steps,
    loss,
    ...(norm !== undefined && { norm }),
    // The controller's clock may have jumped. That must not cost the zone its updates.
    ...(seconds >= 0 && seconds <= MAX_SECONDS && { seconds }),
  }))
  return { tier, members: list }
}

function validateMember(
  { node, digest, samples, steps, loss, norm = 0 }: Member,
  before: Member | undefined,
): string | undefined {
  if (before && before.node >= node) return `comes after ${before.node}; members must be sorted and unique`
  if (!isDigest(digest)) return `digest is "${digest.slice(0, 100)}"; expected sha256:<64 hex>`
  const isCount = (value: number, max: number): boolean =>
    Number.isSafeInteger(value) && value >= 1 && value <= max
  if (!isCount(samples, MAX_SAMPLES)) return `samples is ${samples}; expected 1 to ${MAX_SAMPLES}`
  if (!isCount(steps, MAX_STEPS)) return `steps is ${steps}; expected 1 to ${MAX_STEPS}`
  if (!(norm >= 0 && norm <= MAX_METRIC)) return `norm is ${norm}; expected 0 to ${MAX_METRIC}`
  if (Math.abs(loss) <= MAX_METRIC) return undefined
  return `loss is ${loss}; expected a finite number of at most ±${MAX_METRIC}`
}

function invalidOfferError(detail: string): RequestError {
  return new RequestError('invalid', 'OfferInvalid', `invalid offer: ${detail}`)
}
