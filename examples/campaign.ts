/* Reads an example's files as its nodes would, for the tests and the cluster demo. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { parse } from 'yaml'

import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { toBuiltinSpec } from '#crds/federated-round/spec-access.ts'
import { toSamples } from '#data-readers/dataset.ts'
import { compileCampaign } from '#simulation/compile.ts'
import { readColumns } from '#simulation/fleet/tables.ts'
import { applyDataSettings } from '#training/data/data.ts'
import type { CompiledModel, Samples } from '#training/index.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import {
  buildNodeDataset,
  getModelDataConfig,
  type NodeDataset,
} from '#operator/federated-round/training-pod/dataset-config.ts'

import { getExampleDir } from './prepared.ts'
import { resolveSpec } from '#crds/federated-round/effective.ts'

interface Campaign {
  readonly compiled: CompiledModel
  readonly columns: NodeDataset
}

export async function openExample(example: string): Promise<Campaign> {
  const folder = getExampleDir(example)
  const described = EdgeModelSpec.parse(readSpec(join(folder, 'manifests/edge-model.yaml')))
  const written = FederatedRoundSpec.parse(readSpec(join(folder, 'manifests/federated-round.yaml')))
  const profile = DeviceProfileSpec.parse(readSpec(join(folder, 'manifests/device-profile.yaml')))
  const spec = toBuiltinSpec(resolveSpec(written, { model: described, profiles: [profile] }))
  const { datasets } = withFiles({ namespace: 'default', name: example, spec: profile })
  const dataset = datasets.find(({ name }) => name === spec.dataset)
  if (!dataset) throw new Error(`${example}: the device profile has no data set ${spec.dataset}`)
  const file = readFileSync(join(folder, 'model.onnx'))
  const data = serializeDataSpec(described)
  const model = data === '' ? file : applyDataSettings(file, data)
  const columns = buildNodeDataset(dataset, getModelDataConfig(described), datasets)
  return { compiled: await compileCampaign(spec, model), columns }
}

export async function readSamples({ columns, compiled }: Campaign, path: string): Promise<Samples> {
  return toSamples(await readColumns(path, columns), compiled.manifest)
}

function readSpec(path: string): unknown {
  const document: unknown = parse(readFileSync(path, 'utf8'))
  if (typeof document === 'object' && document !== null && 'spec' in document) return document.spec
  throw new Error(`${path}: expected a Kubernetes object with a spec`)
}
