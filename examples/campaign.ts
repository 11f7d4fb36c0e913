/* Loads an example's campaign and builds the runs to compare: each node alone, all data pooled, and federated. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { parse } from 'yaml'

import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import {
  type Baseline,
  type Campaign,
  openCampaign,
  readTables,
  splitTrainingSamples,
} from '#cli/run/baselines.ts'
import { applyDataSettings } from '#training/data/data.ts'
import type { Samples } from '#training/index.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import {
  buildNodeDataset,
  getModelDataConfig,
} from '#operator/federated-round/training-pod/dataset-config.ts'

import { getExampleDir, type PreparedData } from './prepared.ts'

export async function openExample(example: string): Promise<Campaign> {
  const folder = getExampleDir(example)
  const spec = FederatedRoundSpec.parse(readSpec(join(folder, 'manifests/federated-round.yaml')))
  const profile = DeviceProfileSpec.parse(readSpec(join(folder, 'manifests/device-profile.yaml')))
  const { datasets } = withFiles({ namespace: 'default', name: example, spec: profile })
  const dataset = datasets.find(({ name }) => name === spec.dataset)
  if (!dataset) throw new Error(`${example}: the device profile has no data set ${spec.dataset}`)
  const described = EdgeModelSpec.parse(readSpec(join(folder, 'manifests/edge-model.yaml')))
  const [file, data] = [readFileSync(join(folder, 'model.onnx')), serializeDataSpec(described)]
  const model = data === '' ? file : applyDataSettings(file, data)
  return await openCampaign(spec, model, buildNodeDataset(dataset, getModelDataConfig(described), datasets))
}

export async function buildBaselines(
  campaign: Campaign,
  data: PreparedData,
  seed: number,
): Promise<Baseline[]> {
  const files = new Map([...data.nodes].map(([node, { path }]) => [node, path]))
  const parts = splitTrainingSamples(campaign, await readTables(files, campaign.columns), seed)
  const alone = [...parts].map(([node, samples]) => ({ name: node, parts: new Map([[node, samples]]) }))
  const pooled = new Map([['pooled', concatenate([...parts.values()])]])
  return [...alone, { name: 'pooled', parts: pooled }, { name: 'federated', parts }]
}

function concatenate(parts: readonly Samples[]): Samples {
  const x = new Float32Array(parts.reduce((sum, part) => sum + part.x.length, 0))
  let filled = 0
  for (const part of parts) {
    x.set(part.x, filled)
    filled += part.x.length
  }
  const y = Int32Array.from(parts.flatMap((part) => [...part.y]))
  return { x, y, count: y.length }
}

function readSpec(path: string): unknown {
  const document: unknown = parse(readFileSync(path, 'utf8'))
  if (typeof document === 'object' && document !== null && 'spec' in document) return document.spec
  throw new Error(`${path}: expected a Kubernetes object with a spec`)
}
