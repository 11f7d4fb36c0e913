// Accepts a masked update. It is only stored here; it counts once its group is summed (groups/unmask.ts).
import { TRAILER_WORDS } from '#federation/privacy/masking/quantize.ts'
import { getMaskedBytes } from '../campaign/codec.ts'
import { RequestError } from '../errors.ts'
import type { StoredGroup } from '../store/groups.ts'
import type { TransferHeaders } from './upload-headers.ts'
import type { UploadTarget } from './upload-target.ts'
import { assertSameBase, checkAlreadyAccepted, updateRejectedError } from './validate-upload.ts'

export function assertMaskedAcceptable(
  target: UploadTarget,
  group: StoredGroup,
  announced: TransferHeaders,
): void {
  assertSending(target, group)
  assertSameBase(target.round, announced)
  const size = getMaskedBytes(target.round.attempt) + TRAILER_WORDS * Int32Array.BYTES_PER_ELEMENT
  if (announced.length !== size)
    throw updateRejectedError(`the masked update has ${announced.length} bytes; expected ${size}`)
}

/** Call once the bytes are durable. */
export async function acceptMasked(
  target: UploadTarget,
  group: StoredGroup,
  { digest, length: size }: TransferHeaders,
  nowMs: number,
): Promise<void> {
  const { campaign, participant } = target
  if (await checkAlreadyAccepted(target, digest, nowMs)) return
  await campaign.lockedFor(participant, async () => {
    assertSending(target, group)
    await group.addResponse('update', participant, { digest, size })
  })
  campaign.changedFor(participant)
}

function assertSending({ round, participant }: UploadTarget, group: StoredGroup): void {
  if (group.record.state === 'Sending' && group.nodes.includes(participant) && !round.commit) return
  const detail = `group ${group.id} does not accept a masked update of ${participant} now`
  throw new RequestError('gone', 'GroupClosed', detail)
}
