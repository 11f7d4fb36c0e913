// Compares an assignment with the pod's own privacy settings, which come from the operator and not from the hub.
import { getAssignedType } from '#federation/campaign-types.ts'
import type { Protection, RowsGuarantee } from '#federation/privacy/settings.ts'
import { HoldoutSplit, type LocalTraining } from '#federation/wire/generated/tributary.ts'
import { requireField, TrainingFailure } from '#federation/wire/training-failures.ts'

import { type GraphWork, type Work, usesModel } from '../participant/assignments.ts'

/** @throws TrainingFailure unless the settings cover everything that the work would release */
export function checkWork(work: Work, { guarantee }: Protection): asserts work is GraphWork {
  if (!usesModel(work))
    throw rejectAssignment(
      `the hub asked for ${work.kind === 'survey' ? 'a survey' : 'statistics'} of the data`,
    )
  const { round, graphs } = work.value
  const training = requireField(work.value.training, 'training')
  if (!getAssignedType(training).hasUpdates) throw rejectAssignment('the hub asked for an Evaluation task')
  if (getAssignedType(training).sumsIntegers) throw rejectAssignment('the hub asked for histograms of trees')
  if (work.kind === 'train' && work.value.measureInitialLoss)
    throw rejectAssignment('the hub asked for the loss on the training samples')
  if (!guarantee) return
  if (round < 1 || round > guarantee.maxRounds)
    throw rejectAssignment(`the hub asked for round ${round}, but maxRounds is ${guarantee.maxRounds}`)
  if (guarantee.type === 'Rows') checkRows(training, graphs?.personalManifest !== undefined, guarantee)
}

/** With another split, a row could be trained on in one round and held out in the next, and would pay for both. */
function checkRows(training: LocalTraining, hasPersonalModel: boolean, own: RowsGuarantee): void {
  if (hasPersonalModel) throw rejectAssignment('the hub asked for a personal model, which has no noise')
  requireSetting('epochs', training.epochs, own.epochs)
  requireSetting('holdoutFraction', training.holdoutFraction, own.holdoutFraction)
  requireSetting('seed', training.seed, own.seed)
  requireSetting('split', training.holdoutSplit, HoldoutSplit.RANDOM)
}

export function requireSetting(
  what: string,
  assigned: string | number | undefined,
  own: string | number,
): void {
  if (assigned !== own) throw rejectAssignment(`${what} is ${assigned ?? 'absent'}, but must be ${own}`)
}

export function rejectAssignment(problem: string): TrainingFailure {
  return new TrainingFailure('AssignmentRejected', `the pod's privacy settings do not allow this: ${problem}`)
}
