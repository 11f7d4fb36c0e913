// Lists the problems of a model that its conditions do not show, such as a selector that matches no node.
import { findCondition } from '../../common/find-condition.ts'
import type { EdgeModelSpec, EdgeModelStatus } from '../../edge-model/edge-model.ts'
import { info, warning } from '../advice.ts'
import { EDIT_MODEL, LIST_NODES, VERSIONS } from '../commands.ts'
import type { AdvisedProblem } from '../conditions.ts'

const NO_SERVING_NODES = {
  ...warning(
    'No node serves the model.',
    'Label the nodes, or correct spec.serving.nodeSelector.',
    LIST_NODES,
  ),
  brief: 'no node matches spec.serving.nodeSelector',
}

const IGNORED_FIELDS = {
  ...info('A part of spec.rollout has no effect.', 'Correct or remove what the message names.', EDIT_MODEL),
  brief: 'part of spec.rollout has no effect',
}

export function listModelNotes(spec: EdgeModelSpec, status: EdgeModelStatus = {}): AdvisedProblem[] {
  const { waitingVersions = [], warnings = [] } = status.rollout ?? {}
  const pin = spec.rollout?.version
  const waiting = waitingVersions.at(-1)
  const isUnserved =
    spec.serving && status.updated === '0/0' && findCondition({ status }, 'Ready')?.status === 'True'
  return [
    ...(isUnserved ? [{ reason: 'NoServingNodes', advice: NO_SERVING_NODES }] : []),
    ...(pin === undefined || waiting === undefined ? [] : [describePin(pin, waiting)]),
    ...(warnings.length > 0
      ? [{ reason: 'RolloutWarnings', advice: IGNORED_FIELDS, message: warnings.join('; ') }]
      : []),
  ]
}

function describePin(pin: number, waiting: number): AdvisedProblem {
  const cause = `The model is pinned to version ${pin}, so version ${waiting} waits.`
  const advice = info(cause, 'To roll it out, remove spec.rollout.version.', VERSIONS)
  return { reason: 'Pinned', advice: { ...advice, brief: `pinned; v${waiting} waits` } }
}
