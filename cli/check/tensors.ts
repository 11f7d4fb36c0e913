// Admits and describes a container campaign's local model with the hub's own jobs, and reports their objections.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getContainerTrainer, isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import { admit } from '#hub/compiler/admit.ts'
import { rejectModel } from '#hub/compiler/reject-model.ts'
import { compileTensors } from '#hub/compiler/compile-tensors.ts'
import { createOutputWriter } from '#hub/compiler/output.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { loadSourceBytes } from '#simulation/model-bytes.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'
import { ModelError } from '#training/errors.ts'
import type { LocalModel } from './local-model.ts'

/** Returns nothing if the model's file cannot be read. `run` explains that case. */
export async function listModelWarnings(
  spec: FederatedRoundSpec,
  local: LocalModel,
): Promise<readonly string[]> {
  const { manifest, sources } = local
  const bytes = await loadSourceBytes(sources, manifest).catch(() => undefined)
  if (!bytes) return []
  const dir = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  try {
    return await describeModel(bytes, serializeDataSpec(manifest.spec), spec, dir).catch(rejectModel)
  } catch (error) {
    if (!(error instanceof ModelError)) throw error
    return [`the hub will reject EdgeModel ${manifest.metadata.name}: ${error.message}`]
  } finally {
    await rm(dir, { recursive: true, force: true })
  }
}

async function describeModel(
  bytes: Uint8Array,
  data: string,
  spec: FederatedRoundSpec,
  dir: string,
): Promise<readonly string[]> {
  const output = createOutputWriter(join(dir, 'model'))
  const { path } = await output(bytes)
  const { described } = await admit({ kind: 'admit', model: path, data }, output)
  const settings = {
    configuration: '',
    trainer: { runningState: getContainerTrainer(spec)?.runningState ?? [] },
    evaluationOnly: !isTrainingSpec(spec),
    unsurveyed: getDataNeedingSurvey(data),
  }
  const admitted = described && 'path' in described ? described.path : path
  return (await compileTensors(admitted, settings, output)).warnings ?? []
}
