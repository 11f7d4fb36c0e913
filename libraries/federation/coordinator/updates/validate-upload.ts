// Validates an upload before its body is read: sender, round, base parameters, size and reported statistics.
import type { Strategy } from '#federation/aggregation/strategy.ts'
import { UPLOAD_HEADERS } from '#federation/wire/protocol.ts'
import { RequestError } from '../errors.ts'
import { placeDirectUpload } from '../placement.ts'
import { getPlannedMasking } from '../plan/protection.ts'
import { roundClosedError, saveConflict } from './accept-update.ts'
import { membersCountedError, placeSum, findIneligibleMembers } from './accept-zone-sum.ts'
import { getUpdateFormat } from '../campaign/codec.ts'
import type { Round } from '../campaign/round.ts'
import type { UpdateRecord } from '../store/records.ts'
import type { UpdateHeaders, TransferHeaders } from './upload-headers.ts'
import { getAccepted, type OfferedSum, type UploadTarget } from './upload-target.ts'

type UpdateStats = Pick<UpdateRecord, 'samples' | 'steps' | 'loss' | 'initialLoss'>

/** Whether this digest is already accepted. If a different digest was accepted, records a conflict and throws. */
export async function checkAlreadyAccepted(
  target: UploadTarget,
  digest: string,
  nowMs: number,
): Promise<boolean> {
  const { campaign, round, participant } = target
  const accepted = getAccepted(target)
  if (!accepted) return false
  if (accepted.digest === digest) return true
  const conflict = { participant, accepted: accepted.digest, refused: digest, refusedMs: nowMs }
  await saveConflict(campaign, round, conflict)
  throw new RequestError(
    'conflict',
    'OtherBytesAccepted',
    `the update of ${participant} in round ${round.number} was accepted with ${accepted.digest}; ${digest} is rejected`,
  )
}

/** Runs all checks on a node's update that need no body. */
export function assertUpdateAcceptable(
  { campaign, round, participant }: UploadTarget,
  headers: UpdateHeaders,
): void {
  if (getPlannedMasking(campaign.plan))
    throw updateRejectedError(
      `campaign ${campaign.uid} uses secure aggregation and accepts only masked updates`,
    )
  const placement = placeDirectUpload(campaign, round, participant)
  if ('refusal' in placement) throw roundClosedError(campaign, round, placement.refusal)
  if (!round.wasAsked(participant)) {
    throw new RequestError(
      'forbidden',
      'NotThisParticipant',
      `${participant} was not selected for round ${round.number}`,
    )
  }
  assertSameBase(round, headers)
  assertNoExtraData(campaign.strategy, headers)
  const problem =
    getUpdateFormat(campaign, round).validateSize(headers.length) ??
    campaign.strategy.validateUpdate({
      participant,
      staleness: placement.round - round.number,
      ...toUpdateStats(headers),
    })
  if (problem !== undefined) throw updateRejectedError(problem)
}

/** Runs the checks for a zone sum. Members are rechecked, because some may have been accepted since the offer. */
export function assertSumAcceptable(
  { campaign, round }: UploadTarget,
  { tier, members }: OfferedSum,
  transfer: TransferHeaders,
): void {
  const counted = findIneligibleMembers(campaign, round, { tier, members })
  if (counted.length > 0) throw membersCountedError(counted)
  placeSum(campaign, round, members)
  assertSameBase(round, transfer)
  const { sumBytes } = getUpdateFormat(campaign, round)
  if (transfer.length === sumBytes) return
  throw updateRejectedError(`the sum has ${transfer.length} bytes; a sum of updates has ${sumBytes}`)
}

export function assertSameBase({ attempt: { base } }: Round, { parameters }: TransferHeaders): void {
  if (parameters === base.digest) return
  throw updateRejectedError(
    `training started from parameters ${parameters}; the round starts from ${base.digest}`,
  )
}

/** Data that the strategy does not need must not leave the node. */
function assertNoExtraData({ type, needsInitialLoss }: Strategy, { initialLoss }: UpdateHeaders): void {
  if (initialLoss === undefined || needsInitialLoss) return
  throw updateRejectedError(`header ${UPLOAD_HEADERS.initialLoss} is not allowed with ${type}`)
}

export function toUpdateStats({ samples, steps, loss, initialLoss }: UpdateHeaders): UpdateStats {
  return { samples, steps, loss, ...(initialLoss !== undefined && { initialLoss }) }
}

export function updateRejectedError(detail: string): RequestError {
  return new RequestError('refused', 'UpdateRefused', detail)
}
