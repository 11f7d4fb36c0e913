/* Loads an example's campaign and simulates three setups: each node alone, all data pooled, and federated. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { parse } from 'yaml'

import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { toBuiltinSpec, type BuiltinSpec } from '#crds/federated-round/spec-access.ts'
import { toSamples } from '#datasets/dataset.ts'
import type { Table } from '#datasets/read.ts'
import { splitIndices } from '#datasets/split.ts'
import { concatenateStarts } from '#datasets/windows/inputs.ts'
import { selectSamples } from '#datasets/windows/select.ts'
import { simulateBaselines, type BaselineInput, type BaselineResult } from '#simulation/baselines.ts'
import { compileCampaign, getHoldout } from '#simulation/compile.ts'
import { readColumns } from '#simulation/fleet/tables.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import {
  buildNodeDataset,
  getModelDataConfig,
  type NodeDataset,
} from '#operator/federated-round/training-pod/dataset-config.ts'

import { getExampleDir, type PreparedData } from './prepared.ts'

export interface Campaign extends Pick<BaselineInput, 'model' | 'compiled'> {
  readonly spec: BuiltinSpec
  readonly columns: NodeDataset
}

export async function openExample(example: string): Promise<Campaign> {
  const folder = getExampleDir(example)
  const spec = toBuiltinSpec(
    FederatedRoundSpec.parse(readSpec(join(folder, 'manifests/federated-round.yaml'))),
  )
  const profile = DeviceProfileSpec.parse(readSpec(join(folder, 'manifests/device-profile.yaml')))
  const { datasets } = withFiles({ namespace: 'default', name: example, spec: profile })
  const dataset = datasets.find(({ name }) => name === spec.dataset)
  if (!dataset) throw new Error(`${example}: the device profile has no data set ${spec.dataset}`)
  const described = EdgeModelSpec.parse(readSpec(join(folder, 'manifests/edge-model.yaml')))
  const [file, data] = [readFileSync(join(folder, 'model.onnx')), serializeDataSpec(described)]
  const model = data === '' ? file : applyDataSettings(file, data)
  const columns = buildNodeDataset(dataset, getModelDataConfig(described), datasets)
  return { spec, model, compiled: await compileCampaign(spec, model), columns }
}

export type TestSamples = ReturnType<typeof toSamples>

export async function readSamples({ columns, compiled }: Campaign, path: string): Promise<TestSamples> {
  return toSamples(await readColumns(path, columns), compiled.manifest)
}

export async function runBaselines(
  campaign: Campaign,
  data: PreparedData,
  seed: number,
): Promise<BaselineResult[]> {
  const spec = { ...campaign.spec, training: { ...campaign.spec.training, seed } }
  const { spans: _unsplit, ...test } = await readColumns(data.test.path, campaign.columns)
  const tables = new Map<string, Table>()
  for (const [node, { path }] of data.nodes) tables.set(node, await readColumns(path, campaign.columns))
  const nodes = [...tables.keys()]
  tables.set('pooled', { ...test, ...poolTrainingRows([...tables.values()], spec) })
  const baselines = [
    ...nodes.map((name) => ({ name, devices: [name] })),
    { name: 'pooled', devices: ['pooled'], evaluation: { split: 'Tail' as const, holdoutFraction: 1e-9 } },
    { name: 'federated', devices: nodes },
  ]
  const { signal } = new AbortController()
  const results: BaselineResult[] = []
  for await (const result of simulateBaselines(baselines, { ...campaign, spec, tables, test, signal })) {
    if ('error' in result) throw new Error(`baseline ${result.name} failed: ${result.error}`)
    results.push(result)
  }
  return results
}

/** Concatenates the nodes' training rows. Repeats the last row, because a device must hold out at least one row. */
function poolTrainingRows(tables: readonly Table[], spec: BuiltinSpec) {
  const split = { ...getHoldout(spec), seed: spec.training.seed }
  const parts = tables.map((table, index) => {
    const { labels, rows: count, spans, path } = table
    const { training } = splitIndices({ labels, count }, { ...split, spans }, path)
    const repeated = index === tables.length - 1 ? training.slice(-1) : []
    return selectSamples(table, Uint32Array.from([...training, ...repeated]))
  })
  const concatenate = (key: 'features' | 'labels') =>
    Float32Array.from(parts.flatMap((part) => [...part[key]]))
  return {
    features: concatenate('features'),
    ...concatenateStarts(parts),
    labels: concatenate('labels'),
    rows: parts.reduce((sum, { rows }) => sum + rows, 0),
  }
}

function readSpec(path: string): unknown {
  const document: unknown = parse(readFileSync(path, 'utf8'))
  if (typeof document === 'object' && document !== null && 'spec' in document) return document.spec
  throw new Error(`${path}: expected a Kubernetes object with a spec`)
}
