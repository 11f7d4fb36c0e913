// A Statistics task: the hub adds up the nodes' counts. There is no model.
import { parseStatisticsRequest, getStatisticsRequest } from '#federation/coordinator/plan/task.ts'
import { StatisticsAggregator } from '#federation/statistics/summarize.ts'
import { forEachStored, listEvaluations } from '../campaigns/results/summarize-round.ts'
import type { HubType } from './hub-type.ts'

export const STATISTICS: HubType = {
  async summarize(campaign, round) {
    const total = new StatisticsAggregator(parseStatisticsRequest(getStatisticsRequest(campaign.plan)))
    await forEachStored(listEvaluations(round), ({ zone }, { statistics }) => {
      if (statistics) total.add({ zone, statistics })
    })
    return {
      summary: { evaluations: round.evaluations.size, metrics: {} },
      statistics: JSON.stringify(total.summarize()),
    }
  },
  isClassification: () => false,
}
