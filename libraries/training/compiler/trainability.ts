/* Checks a model's trainability without campaign settings. Runs static checks, then a trial compilation. */
import { BatchSizeError } from './batch-size.ts'
import { hasMediaInput } from './backbone/split.ts'
import { compileTraining } from './compile.ts'
import type { BackboneReport } from './report.ts'
import type { Loss, TrainingConfigurationInput } from '../configuration.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import type { Model } from '../onnx/read.ts'
import { LOSS_OUTPUT } from '../onnx/transforms/detached-loss.ts'
import { findProblems, formatProblems, selectOutput } from './frontend/prepare.ts'

export interface TrainabilityResult {
  /** One message per problem that prevents training the model's single output. */
  readonly problems: string[]
  readonly warnings: string[]
  /** Set if the model trains with loss Model. Its output and labels are filled in. */
  readonly ownLoss?: OwnLoss
  /** The frozen layers whose features nodes would cache. */
  readonly backbone?: BackboneReport
}

export type OwnLoss = Extract<Loss, { type: 'Model' }>

type TrialSettings = Pick<TrainingConfigurationInput, 'loss' | 'frozen' | 'output' | 'cutBackbone'>

export async function checkTrainability(
  model: Model,
  frozen: readonly string[] = [],
): Promise<TrainabilityResult> {
  const problems = findProblems(model, frozen)
  if (problems.length > 0) return { problems, warnings: [] }
  // The data description may require another loss. This one accepts an output of any shape.
  // It is not the user's choice, so it must not cause a warning about an unused stored loss.
  const { dataDescription: _, storedLoss: _stored, ...plain } = model
  return await tryCompiling(plain, {
    loss: { type: 'MeanSquaredError' },
    frozen: [...frozen],
    cutBackbone: mayTakeMedia(model, frozen),
  })
}

/** Whether the model has a loss that a campaign finds without being told its name. */
export function hasOwnLoss({ storedLoss, outputs }: Model): boolean {
  return storedLoss !== undefined || outputs.some(({ name }) => name === LOSS_OUTPUT)
}

/** Checks the whole model, with all its outputs, for training with loss Model. */
export async function checkOwnLoss(
  model: Model,
  settings: TrialSettings & { loss: OwnLoss },
): Promise<TrainabilityResult> {
  return await tryCompiling(model, { ...settings, cutBackbone: mayTakeMedia(model, settings.frozen) })
}

/** A waveform of a quarter of a second has more values, and few tables do. */
const MIN_AUDIO_VALUES = 2000

/** Only the EdgeModel says whether an input is an image or audio. For a bare file, its shape suggests it. */
function mayTakeMedia(model: Model, frozen: readonly string[] = []): boolean {
  if (model.dataDescription !== undefined) return hasMediaInput(model)
  const shape = model.inputs[0]?.shape ?? []
  const hasFrozen = frozen.length > 0 || Boolean(model.metadata.record?.frozen.size)
  return hasFrozen && (shape.length === 4 || Number(shape.at(-1)) >= MIN_AUDIO_VALUES)
}

async function tryCompiling(model: Model, settings: TrialSettings): Promise<TrainabilityResult> {
  try {
    return await compileOnce(model, settings)
  } catch (error) {
    if (error instanceof ModelError) return { problems: [error.message], warnings: [] }
    throw error
  }
}

async function compileOnce(model: Model, settings: TrialSettings): Promise<TrainabilityResult> {
  const compile = async (batchSize: number, ...before: string[]): Promise<TrainabilityResult> => {
    const { warnings, manifest, report } = await compileTraining(model, {
      ...settings,
      optimizer: { type: 'SGD' },
      batchSize,
    })
    const { loss } = manifest
    return {
      problems: [],
      warnings: [...before, ...warnings],
      ...(loss.type === 'Model' && { ownLoss: loss }),
      ...(report.backbone && { backbone: report.backbone }),
    }
  }
  try {
    const size = chooseBatchSize(model)
    const result = await compile(size)
    if (size !== model.inputs[0]?.shape[0]) return result
    // The exported size works, but it may be the only one that does.
    return await compile(size + 1).then(
      () => result,
      (error: unknown) => {
        if (!(error instanceof ModelError)) throw error
        return error instanceof BatchSizeError
          ? { ...result, warnings: [warnOfSize(size), ...result.warnings] }
          : result
      },
    )
  } catch (error) {
    if (!(error instanceof BatchSizeError)) throw error
    const { workingSize } = error
    return await compile(workingSize, warnOfSize(workingSize))
  }
}

function warnOfSize(batchSize: number): string {
  return `the model does not run with every batch size: set batchSize to ${batchSize}`
}

/** Prefers the exported size, unless that is too small for BatchNormalization. */
function chooseBatchSize({ inputs, nodes }: Model): number {
  const fixed = inputs[0]?.shape[0]
  if (typeof fixed !== 'number') return 2
  return fixed === 1 && nodes.some(({ op }) => op === 'BatchNormalization') ? 2 : fixed
}

/** Requires at least one trainable output. Otherwise throws a ModelError that lists the problems. */
export async function assertTrainable(model: Model): Promise<void> {
  if (hasOwnLoss(model) && (await checkOwnLoss(model, { loss: { type: 'Model' } })).problems.length === 0)
    return
  const rejections: { name: string; count: number; text: string }[] = []
  for (const { name } of model.outputs) {
    const { problems } = await checkTrainability(model.outputs.length > 1 ? selectOutput(model, name) : model)
    if (problems.length === 0) return
    rejections.push({ name, count: problems.length, text: formatProblems(problems) })
  }
  // One problem may list several operators, so break ties by message length.
  const [closest] = rejections.sort((a, b) => a.count - b.count || a.text.length - b.text.length)
  const text = closest?.text ?? formatProblems(findProblems(model))
  throw new ModelError(
    rejections.length > 1
      ? `no output of the model can be trained; ${quote(closest?.name ?? '')} is the closest to it: ${text}`
      : `the model cannot be trained: ${text}`,
  )
}
