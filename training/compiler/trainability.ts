/* Checks a model's trainability without campaign settings. Runs static checks, then a trial compilation. */
import { BatchSizeError } from './batch-size.ts'
import { compileTraining } from './compile.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import type { Model } from '../onnx/read.ts'
import { findProblems, formatProblems, selectOutput } from './frontend/prepare.ts'

export interface TrainabilityResult {
  /** One message per problem that prevents training the model's single output. */
  readonly problems: string[]
  readonly warnings: string[]
}

export async function checkTrainability(
  model: Model,
  frozen: readonly string[] = [],
): Promise<TrainabilityResult> {
  const problems = findProblems(model, frozen)
  if (problems.length > 0) return { problems, warnings: [] }
  const fixed = model.inputs[0]?.shape[0]
  try {
    return { problems, warnings: await compileOnce(model, frozen, typeof fixed === 'number' ? fixed : 2) }
  } catch (error) {
    if (error instanceof ModelError) return { problems: [error.message], warnings: [] }
    throw error
  }
}

/** Returns the warnings. */
async function compileOnce(model: Model, frozen: readonly string[], size: number): Promise<string[]> {
  const compile = async (batchSize: number): Promise<string[]> => {
    // This loss accepts an output of any shape.
    const loss = { type: 'MeanSquaredError' } as const
    const settings = { loss, optimizer: { type: 'SGD' } as const, batchSize, frozen: [...frozen] }
    return (await compileTraining(model, settings)).warnings
  }
  try {
    return await compile(size)
  } catch (error) {
    if (!(error instanceof BatchSizeError)) throw error
    const { workingSize } = error
    const warning = `the model does not run with every batch size: set batchSize to ${workingSize}`
    return [warning, ...(await compile(workingSize))]
  }
}

/** Requires at least one trainable output. Otherwise throws a ModelError that lists the problems. */
export async function assertTrainable(model: Model): Promise<void> {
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
