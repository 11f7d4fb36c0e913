// The columns that a pod reads for a Statistics task: the declared ones, with missing values and without a label.
import type { StatisticsTask } from '#crds/federated-round/statistics.ts'
import { memoize } from '#util/memoize.ts'
import type { ModelDataConfig } from './dataset-config.ts'

export const getStatisticsDataConfig = memoize(({ columns, groupBy }: StatisticsTask): ModelDataConfig => {
  const all = groupBy ? [...columns, { name: groupBy.column, categories: groupBy.categories }] : columns
  const names = all.map(({ name }) => name)
  const categorical = all.flatMap(({ name, categories }) => (categories ? [[name, categories] as const] : []))
  return {
    labelColumns: [],
    unlabeled: true,
    featureColumns: names,
    optionalColumns: names,
    featureCategories: Object.fromEntries(categorical),
    otherCategory: true,
  }
})
