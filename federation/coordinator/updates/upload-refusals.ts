// Validates an upload before its body is read: sender, round, base parameters, size and reported statistics.
import type { Strategy } from '#federation/aggregation/strategy.ts'
import { UPLOAD_HEADERS } from '#federation/wire/names.ts'
import { RequestError } from '../errors.ts'
import { placeBrought } from '../placement.ts'
import { closed, noteConflict } from './acceptance.ts'
import { membersCounted, placeTogether, unwanted } from './zone-sums.ts'
import type { Round } from '../campaign/round.ts'
import type { UpdateRecord } from '../store/records.ts'
import type { Announcement, Transfer } from './upload-headers.ts'
import { acceptedOf, type Offered, type Target } from './upload-target.ts'

type UpdateFacts = Pick<UpdateRecord, 'samples' | 'steps' | 'loss' | 'initialLoss'>

/** Whether this digest is already accepted, by any route. Records a conflict and throws if another digest is. */
export async function alreadyAccepted(target: Target, digest: string, nowMs: number): Promise<boolean> {
  const { campaign, round, participant } = target
  const accepted = acceptedOf(target)
  if (!accepted) return false
  if (accepted.digest === digest) return true
  const conflict = { participant, accepted: accepted.digest, refused: digest, refusedMs: nowMs }
  await noteConflict(campaign, round, conflict)
  throw new RequestError(
    'conflict',
    'OtherBytesAccepted',
    `the update of ${participant} in round ${round.number} was accepted with ${accepted.digest}; ${digest} is rejected`,
  )
}

/** Runs all checks on a node's update that need no body. */
export function refuseUnfit({ campaign, round, participant }: Target, announcement: Announcement): void {
  const placing = placeBrought(campaign, round, participant)
  if ('refusal' in placing) throw closed(campaign, round, placing.refusal)
  if (!round.wasAsked(participant)) {
    throw new RequestError(
      'forbidden',
      'NotThisParticipant',
      `${participant} was not selected for round ${round.number}`,
    )
  }
  refuseOtherBase(round, announcement)
  refuseUnasked(campaign.strategy, announcement)
  const problem =
    campaign.codec.sizeProblem(announcement.length) ??
    campaign.strategy.problemWith({
      participant,
      staleness: placing.round - round.number,
      ...factsOf(announcement),
    })
  if (problem !== undefined) throw refused(problem)
}

/** Runs the checks for a zone sum. Members are rechecked, because some may have been accepted since the offer. */
export function refuseUnfitSum(
  { campaign, round }: Target,
  { tier, members }: Offered,
  transfer: Transfer,
): void {
  const counted = unwanted(campaign, round, { tier, members })
  if (counted.length > 0) throw membersCounted(counted)
  placeTogether(campaign, round, members)
  refuseOtherBase(round, transfer)
  const { sumBytes } = campaign.codec
  if (transfer.length === sumBytes) return
  throw refused(`the sum has ${transfer.length} bytes; a sum of updates has ${sumBytes}`)
}

function refuseOtherBase({ attempt: { base } }: Round, { parameters }: Transfer): void {
  if (parameters === base.digest) return
  throw refused(`training started from parameters ${parameters}; the round starts from ${base.digest}`)
}

/** Data that the strategy does not need must not leave the node. */
function refuseUnasked({ type, needsInitialLoss }: Strategy, { initialLoss }: Announcement): void {
  if (initialLoss === undefined || needsInitialLoss) return
  throw refused(`header ${UPLOAD_HEADERS.initialLoss} is not allowed with ${type}`)
}

/** The statistics stored in an update's record. */
export function factsOf({ samples, steps, loss, initialLoss }: Announcement): UpdateFacts {
  return { samples, steps, loss, ...(initialLoss !== undefined && { initialLoss }) }
}

export function refused(detail: string): RequestError {
  return new RequestError('refused', 'UpdateRefused', detail)
}
