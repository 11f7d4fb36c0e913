// A Statistics task.
import type { StatisticsTask } from '#crds/federated-round/statistics.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { DEFAULT_ZONE_LABEL } from '#crds/federated-round/hierarchy.ts'
import { getStatisticsDataConfig } from '../training-pod/statistics-config.ts'
import { BUILTIN_ENGINE } from './builtin.ts'
import { EVALUATION_TEXTS } from './evaluation.ts'
import type { OperatorType } from './operator-type.ts'

export const STATISTICS: OperatorType = {
  ...BUILTIN_ENGINE,
  ...EVALUATION_TEXTS,
  phase: 'Collecting',
  describeCompletion: ({ received, wanted }) => `${received} of ${wanted} nodes sent statistics`,
  getDataConfig: (_ofModel, spec) => getStatisticsDataConfig(getRequest(spec)),
  getZoneLabel: (spec) => getRequest(spec).zoneLabel ?? DEFAULT_ZONE_LABEL,
  planWork: ({ campaign }) => ({
    training: undefined,
    task: {
      kind: { $case: 'statistics', value: { request: JSON.stringify(getRequest(campaign.spec)) } },
    },
  }),
}

function getRequest({ task }: FederatedRoundSpec): StatisticsTask {
  if (!task?.statistics) throw new Error('unreachable: task.type Statistics requires task.statistics')
  return task.statistics
}
