// Decides which rejected updates are the node's fault, and records them before the node gets its answer. If the record
// cannot be written, the node is told to retry instead, so no rejection goes uncounted.
import type { MemberRejection } from '#federation/wire/generated/tributary.ts'
import { isDigest } from '#util/digest.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { RequestError } from '../errors.ts'
import { getGuarantee } from '../plan/protection.ts'
import type { UploadTarget } from './upload-target.ts'

/** Lateness, a full disk, a cut link, a wrong offset and a replaced pod can all happen to a healthy node. */
const NODE_FAULTS: ReadonlySet<string> = new Set([
  'UpdateRefused',
  'HeaderInvalid',
  'UpdateTooLarge',
  'BodyTooLarge',
  'OtherBytesAccepted',
])

const MAX_MESSAGE_LENGTH = 300

/** @param digest as the node announced it, which may be invalid */
export async function recordIfRejected(
  { campaign, round, participant, offered }: Omit<UploadTarget, 'directory'>,
  digest: unknown,
  error: unknown,
): Promise<void> {
  // No member can be blamed for a bad sum.
  if (offered || !(error instanceof RequestError)) return
  await recordRejection(campaign, {
    node: participant,
    round: round.number,
    digest: typeof digest === 'string' ? digest : '',
    reason: error.reason,
    message: error.message,
  })
}

/** Also takes the reports of edge controllers, so it validates every field. */
export async function recordRejection(
  campaign: Campaign,
  { node, round, digest, reason, message }: MemberRejection,
): Promise<void> {
  if (!NODE_FAULTS.has(reason) || !campaign.rounds.get(round)?.wasAsked(node)) return
  const rejection = {
    round,
    digest: isDigest(digest) ? digest : '',
    reason,
    message: sanitize(campaign, message),
  }
  if (await campaign.lockedFor(node, async () => campaign.rejections.add(node, rejection)))
    campaign.changedFor(node)
}

/** The message quotes the node's headers, and ends up in terminals. */
function sanitize({ plan }: Campaign, message: string): string {
  // eslint-disable-next-line tributary/no-message-parsing -- only replaces unprintable characters
  const printable = message.slice(0, MAX_MESSAGE_LENGTH).replace(/[^ -~±]/g, '?')
  // With the digest of an update, anyone could test a guess about the node's data.
  return getGuarantee(plan) ? printable.replace(/sha256:[0-9a-f]+/g, '(digest withheld)') : printable
}
