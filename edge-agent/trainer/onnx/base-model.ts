// Evaluates the version that a campaign of trees replaces. That version may be any model, so it needs ONNX Runtime.
import {
  type Evaluation,
  evaluateWithStatistics,
  type StatisticsRequest,
} from '#federation/metrics/evaluate.ts'

import type { EvaluateJob } from '../jobs.ts'
import { loadTrainers } from './load-trainers.ts'
import { withGraphErrors } from './onnx-trainer.ts'
import { ParameterFile } from './parameter-file.ts'

export async function evaluateBaseModel(
  { graphs, parameters: path }: NonNullable<EvaluateJob['baseModel']>,
  { samples, signal }: Pick<StatisticsRequest, 'samples'> & { readonly signal: AbortSignal },
  requested: EvaluateJob['evaluation'],
): Promise<Evaluation> {
  // These graphs have the class weights that the version stores.
  const settings = requested && { ...requested, correctsScores: true, measuresClassWeights: false }
  // The weights are in the graph, whose only parameter is unused.
  const parameters = await new ParameterFile().read(path, 1)
  return await withGraphErrors(signal, async () => {
    const { shared } = await loadTrainers({ graphs }, { parameters, samples, learningRate: 0, signal }, {})
    return await evaluateWithStatistics(shared, { parameters, samples, signal }, settings).finally(
      async () => await shared.close(),
    )
  })
}
