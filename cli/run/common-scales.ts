// Sets the model's learned input scales from the statistics of all devices together, so that the local-only baselines
// are compared fairly.
import type { EdgeModelSpec } from '#crds/edge-model.ts'
import type { Table } from '#edge-agent/train/csv.ts'
import { summarise } from '#federation/survey/summary.ts'
import { Total } from '#federation/survey/total.ts'
import { withLearntScales } from '#training/data/described-model.ts'
import { unlearntIn } from '#training/data/learnt-scales.ts'
import { columnOfValue } from '#training/data/windows.ts'
import type { ModelPart } from '#operator/federated-round/model-part.ts'
import { dataOf } from '#operator/edge-model/data.ts'

export function withCommonScales(
  model: Uint8Array,
  spec: EdgeModelSpec,
  tables: Iterable<Table>,
  { featureColumns = [], window }: ModelPart,
): Uint8Array {
  const data = unlearntIn(dataOf(spec))
  if (data === undefined) return model
  const columns = featureColumns.length
  const columnOf = (value: number): number => columnOfValue(value, columns, window)
  const total = new Total(columns, 0)
  for (const { features: x, labels: y, rows: count } of tables)
    total.add(summarise({ x, y, count }, { minimum: 1, columns, columnOf, classes: 0 }))
  return withLearntScales(model, data, total.statistics().columns)
}
