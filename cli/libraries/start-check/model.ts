// Runs the hub's own admission and compilation on a local model, in this process.
import { mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ModelSize } from '#crds/estimate/bytes.ts'
import { getPlanType } from '#federation/campaign-types.ts'
import type { CompiledTraining, CompilerOutput } from '#federation/coordinator/compiler.ts'
import { type CheckedCampaignPlan, validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { readSampleManifest } from '#federation/trees/descriptor.ts'
import { getCompiler } from '#hub/campaign-types/compilers.ts'
import { getCompileSettings } from '#hub/campaign-types/index.ts'
import { warnOfWithheldForm } from '#hub/campaigns/compile-warnings.ts'
import { admit } from '#hub/compiler/admit.ts'
import { createOutputWriter, type WriteOutput } from '#hub/compiler/output.ts'
import { rejectModel } from '#hub/compiler/reject-model.ts'
import { sumBy } from '#util/sum.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { buildCampaignPlan } from '#operator/federated-round/plan.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'
import { warnAboutNormalization } from '#training/data/normalization-warnings.ts'
import { ModelError } from '#training/errors.ts'
import { readModel, type TrainingManifest } from '#training/index.ts'
import { getQuantization } from '#simulation/model-bytes.ts'

type Model = CampaignFolder['models'][number]

export interface CompiledLocally {
  readonly parameterCount: number
  readonly size: ModelSize
  readonly podBytes: number | undefined
  readonly warnings: readonly string[]
  /** Absent for a type without graphs. */
  readonly manifest?: TrainingManifest
}

/** The EdgeModel is at fault, whatever the campaign. */
export class AdmissionError extends ModelError {}

/** The plan as the hub would receive it before the first round. */
export const planCampaign = (observed: Observation): CheckedCampaignPlan =>
  validateCampaignPlan(buildCampaignPlan(observed, { round: undefined, nodes: [], tiers: [] }))

/** Throws an AdmissionError if the hub would reject the model. */
export async function admitLocally(bytes: Uint8Array, model: Model): Promise<void> {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-check-'))
  await admitFile(bytes, model, createOutputWriter(join(dir.path, 'model')))
}

/** Throws a ModelError if the hub would reject the model or could not train it. */
export async function compileLocally(
  bytes: Uint8Array,
  model: Model,
  plan: CheckedCampaignPlan,
): Promise<CompiledLocally> {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-check-'))
  const output = createOutputWriter(join(dir.path, 'model'))
  const { path, parameterCount } = await admitFile(bytes, model, output)
  // The survey's numbers change no shape, so the graphs get no scales and equal class weights.
  const { survey } = plan.training
  const classes = new Array<number>(survey?.classes ?? 0).fill(1)
  const unlearnt = survey ? undefined : getDataNeedingSurvey(serializeDataSpec(model.spec))
  const base = { unlearnt, quantization: getQuantization(await readFile(path), model) }
  const settings = getCompileSettings(plan, base, survey && { nodes: 0, samples: 0, columns: [], classes })
  const compiled = await getCompiler(settings.type).compile(path, settings, output).catch(rejectModel)
  const { podBytes } = compiled
  const warnings = [...warnOfWithheldForm(plan, base), ...(compiled.warnings ?? [])]
  const result = { parameterCount, size: toModelSize(compiled), podBytes, warnings }
  if (!getPlanType(plan).usesReaders) return result
  const manifest = await readSampleManifest(getPath(compiled.manifest))
  const ofInputs = warnAboutNormalization(readModel(await readFile(path)))
  return { ...result, manifest, warnings: [...ofInputs, ...warnings] }
}

async function admitFile(bytes: Uint8Array, { spec }: Model, output: WriteOutput) {
  const file = await output(bytes)
  const job = { kind: 'admit', model: file.path, data: serializeDataSpec(spec) } as const
  try {
    const { described = file, parameterCount } = await admit(job, output).catch(rejectModel)
    return { path: getPath(described), parameterCount }
  } catch (error) {
    throw error instanceof ModelError ? new AdmissionError(error.message) : error
  }
}

function getPath(output: CompilerOutput): string {
  if ('path' in output) return output.path
  throw new Error('unreachable: the jobs write their results to files')
}

function toModelSize(compiled: CompiledTraining): ModelSize {
  const { manifest, trainingStep, evaluation, base, gpuStep, personal, parameters } = compiled
  const personalFiles = [personal?.manifest, personal?.trainingStep, personal?.gpuStep]
  const setup = [manifest, trainingStep, evaluation, base, gpuStep, compiled.quantizedForm, ...personalFiles]
  return {
    parameterBytes: parameters.byteLength,
    trainableBytes: 4 * compiled.trainableCount,
    ...(compiled.maxSumLength !== undefined && { sumBytes: 4 * compiled.maxSumLength }),
    setupBytes: sumBy(setup, (file) => file?.byteLength ?? 0),
  }
}
