// Measures what a campaign sends to its nodes, by running the hub's own admission and compilation on the local model.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { flattenUnion } from '#crds/common/unions.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { ModelSize } from '#crds/estimate/bytes.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getContainerTrainer, isTrainingSpec } from '#crds/federated-round/spec-access.ts'
import type { CompiledTraining, CompileSettings } from '#federation/coordinator/compiler.ts'
import { admit } from '#hub/compiler/admit.ts'
import { rejectModel } from '#hub/compiler/reject-model.ts'
import { compileTensors } from '#hub/compiler/compile-tensors.ts'
import { compile } from '#hub/compiler/compile.ts'
import { createOutputWriter } from '#hub/compiler/output.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { getPlanningLimit } from '#operator/federated-round/memory.ts'
import { buildTrainingConfig } from '#operator/federated-round/plan.ts'
import { getModelDataConfig } from '#operator/federated-round/training-pod/dataset-config.ts'
import type { TrainingConfigurationInput } from '#training/index.ts'

/** Throws ModelError if the hub would reject the model or could not train it. */
export async function measureModel(
  bytes: Uint8Array,
  model: EdgeModelSpec,
  spec: FederatedRoundSpec,
): Promise<ModelSize> {
  const dir = await mkdtemp(join(tmpdir(), 'tributary-plan-'))
  try {
    const output = createOutputWriter(join(dir, 'model'))
    const { path } = await output(bytes)
    const { described } = await admit({ kind: 'admit', model: path, data: serializeDataSpec(model) }, output)
    const admitted = described && 'path' in described ? described.path : path
    const settings = getCompileSettings(model, spec)
    return toModelSize(
      await (settings.trainer
        ? compileTensors(admitted, settings, output)
        : compile({ kind: 'compile', model: admitted, settings }, output)),
    )
  } catch (error) {
    return rejectModel(error)
  } finally {
    await rm(dir, { recursive: true, force: true })
  }
}

function getCompileSettings(model: EdgeModelSpec, spec: FederatedRoundSpec): CompileSettings {
  const evaluationOnly = !isTrainingSpec(spec)
  const trainer = getContainerTrainer(spec)
  if (trainer) return { configuration: '', evaluationOnly, trainer: { runningState: trainer.runningState } }
  // Class weights come from a survey, and add a few bytes.
  const { classWeights: _surveyed, ...configuration } = buildTrainingConfig(
    spec,
  ) as TrainingConfigurationInput
  return {
    configuration: JSON.stringify(configuration),
    evaluationOnly,
    personalization: spec.personalization && JSON.stringify(flattenUnion(spec.personalization)),
    podLimitBytes: getPlanningLimit(spec, getModelDataConfig(model)),
  }
}

function toModelSize(compiled: CompiledTraining): ModelSize {
  const { manifest, trainingStep, evaluation, base, gpuStep, personal, parameters } = compiled
  const personalFiles = [personal?.manifest, personal?.trainingStep, personal?.gpuStep]
  const setup = [manifest, trainingStep, evaluation, base, gpuStep, ...personalFiles]
  return {
    parameterBytes: parameters.byteLength,
    trainableBytes: 4 * compiled.trainableCount,
    setupBytes: setup.reduce((sum, file) => sum + (file?.byteLength ?? 0), 0),
  }
}
