// Computes input scales from the pooled statistics of all devices, so that local-only baselines are compared fairly.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { Table } from '#datasets/read.ts'
import { summarize } from '#federation/survey/summary.ts'
import { SurveyAggregator } from '#federation/survey/aggregator.ts'
import { withLearnedScales } from '#training/data/data.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'
import { getColumnIndex } from '#training/data/windows.ts'
import type { ModelDataConfig } from '#operator/federated-round/training-pod/dataset-config.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'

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
