// Sets the model's learned input scales from the statistics of all devices together, so that the local-only baselines
// are compared fairly.
import type { EdgeModelSpec } from '#crds/edge-model.ts'
import type { Table } from '#edge-agent/train/csv.ts'
import { summarize } from '#federation/survey/summary.ts'
import { SurveyAggregator } from '#federation/survey/total.ts'
import { withLearnedScales } from '#training/data/described-model.ts'
import { getDataNeedingSurvey } from '#training/data/learnt-scales.ts'
import { getColumnIndex } from '#training/data/windows.ts'
import type { ModelDataConfig } from '#operator/federated-round/model-part.ts'
import { serializeDataSpec } from '#operator/edge-model/data.ts'

export function applyGlobalScales(
  model: Uint8Array,
  spec: EdgeModelSpec,
  tables: Iterable<Table>,
  { featureColumns = [], window }: ModelDataConfig,
): Uint8Array {
  const data = getDataNeedingSurvey(serializeDataSpec(spec))
  if (data === undefined) return model
  const columns = featureColumns.length
  const getColumn = (value: number): number => getColumnIndex(value, columns, window)
  const total = new SurveyAggregator(columns, 0)
  for (const { features: x, labels: y, rows: count } of tables)
    total.add(summarize({ x, y, count }, { minimum: 1, columns, columnOf: getColumn, classes: 0 }))
  return withLearnedScales(model, data, total.statistics().columns)
}
