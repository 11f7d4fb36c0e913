// What a rollout's status states beside its reason: RolledOut has both in its message.
import type { EdgeModelSpec, EdgeModelStatus } from '../../edge-model/edge-model.ts'
import { info } from '../advice.ts'
import { EDIT_MODEL, VERSIONS } from '../commands.ts'
import type { AdvisedProblem } from '../conditions.ts'

export function listRolloutNotes(spec: EdgeModelSpec, { rollout }: EdgeModelStatus = {}): AdvisedProblem[] {
  const { waitingVersions = [], warnings = [] } = rollout ?? {}
  const pin = spec.rollout?.version
  const notes: AdvisedProblem[] = []
  if (pin !== undefined && waitingVersions.length > 0) {
    const newest = Math.max(...waitingVersions)
    const advice = info(
      `The model is pinned to version ${pin}, so version ${newest} waits.`,
      'To roll it out, remove spec.rollout.version.',
      VERSIONS,
    )
    notes.push({ reason: 'Pinned', advice: { ...advice, brief: `pinned; v${newest} waits` } })
  }
  if (warnings.length > 0) {
    const advice = info(
      'A part of spec.rollout has no effect.',
      'Correct or remove what the message names.',
      EDIT_MODEL,
    )
    const brief = 'part of spec.rollout has no effect'
    notes.push({ reason: 'RolloutWarnings', advice: { ...advice, brief }, message: warnings.join('; ') })
  }
  return notes
}
