import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { CampaignTypeName } from '#federation/campaign-types.ts'
import { BUILTIN_TRAINING } from './builtin.ts'
import { CONTAINER_TRAINING, CONTAINER_EVALUATION } from './container.ts'
import { EVALUATION } from './evaluation.ts'
import type { OperatorType } from './operator-type.ts'
import { STATISTICS } from './statistics.ts'
import { TREE_TRAINING } from './trees.ts'

const OPERATOR_TYPES: Record<CampaignTypeName, OperatorType> = {
  BuiltinTraining: BUILTIN_TRAINING,
  ContainerTraining: CONTAINER_TRAINING,
  TreeTraining: TREE_TRAINING,
  Evaluation: EVALUATION,
  ContainerEvaluation: CONTAINER_EVALUATION,
  Statistics: STATISTICS,
}

export const getOperatorType = (spec: FederatedRoundSpec): OperatorType =>
  OPERATOR_TYPES[getCampaignType(spec).name]
