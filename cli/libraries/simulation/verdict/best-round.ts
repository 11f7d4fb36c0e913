// Trains a model on one node's data alone, for comparison with the federated model, and chooses its best round.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric } from '#crds/federated-round/spec-access.ts'
import { applySplit } from '#data-readers/sample-set.ts'
import { isBetter } from '#federation/metrics/settings.ts'
import { type NodeEvaluation, summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { TrainingDiverged } from '#training/index.ts'
import type { AloneEngine, AloneRound, Learner } from './alone-engine.ts'
import { listSubsets } from './jackknife.ts'
import { evaluateSamples, type EvaluationContext, type ScoredSamples } from './scored-samples.ts'

/** The number of folds for cross-validating the choice of the best round. More would gain little and cost time. */
const FOLDS = 4

interface AlonePlan extends Pick<AloneEngine, 'patience'> {
  readonly node: string
  readonly spec: FederatedRoundSpec
  readonly rounds: readonly AloneRound[]
  readonly heldOut: ScoredSamples
}

interface Trained {
  readonly parameters: Float32Array
  /** Returns the parameters to score a block of held-out samples with: the best round according to other blocks. */
  readonly byBlock: (block: number) => Float32Array
  readonly warnings: string[]
  /** The number of rounds that the node trained. */
  readonly count: number
}

type Best = { parameters: Float32Array; value: number; round: number } | undefined

/**
 * Trains alone. If the campaign keeps its best round or stops early, the node keeps its best round too. Scoring that
 * round on the samples that chose it would be too optimistic, so `byBlock` cross-validates the choice.
 */
export async function trainRounds(
  { node, spec, rounds, heldOut, patience = Infinity }: AlonePlan,
  { initial, train }: Learner,
  context: EvaluationContext,
): Promise<Trained> {
  const ranks = spec.publish === 'BestRound' || spec.until?.patience !== undefined
  const metric = getBestMetric(spec)
  const score = createScorer(heldOut, metric, context)
  let parameters = initial
  /** `bests[0]` is the best round so far on all held-out samples. `bests[1 + i]` is the best if fold i is left out. */
  let bests: Best[] = []
  const finish = (count: number, ...warnings: string[]): Trained => {
    const kept = bests[0]?.parameters ?? parameters
    const byBlock = (block: number): Float32Array => bests[1 + (block % FOLDS)]?.parameters ?? kept
    return { parameters: kept, byBlock, warnings, count }
  }
  for (const each of rounds) {
    const { round } = each
    try {
      parameters = await train(parameters, each)
    } catch (error) {
      if (!(error instanceof TrainingDiverged) || parameters === initial) throw error
      const warning = `${node} diverged alone in round ${round}, so its score is that of an earlier round`
      return finish(rounds.length, warning)
    }
    if (!ranks) continue
    const current = { parameters, round }
    bests = (await score(parameters)).map((value, at) => {
      const best = bests[at]
      return value !== undefined && (!best || isBetter(metric, value, best.value))
        ? { ...current, value }
        : best
    })
    if (round - (bests[0]?.round ?? round) >= patience) return finish(round)
  }
  return finish(rounds.length)
}

/** Returns a function that scores a model: first on all folds together, and then with each fold left out in turn. */
function createScorer({ source, blocks }: ScoredSamples, metric: string, context: EvaluationContext) {
  const settings = { metrics: [metric], minimumSamples: 0, classWeights: context.settings.classWeights }
  const folds = [...Map.groupBy(blocks, (_, block) => block % FOLDS).values()].map((members) => {
    const heldOut = Uint32Array.from(members.flatMap((block) => [...block])).sort()
    return applySplit(source, { training: new Uint32Array(), heldOut }).heldOut
  })
  return async (parameters: Float32Array): Promise<(number | undefined)[]> => {
    const evaluations: NodeEvaluation[] = []
    for (const fold of folds)
      evaluations.push(await evaluateSamples(fold, parameters, { ...context, settings }))
    return listSubsets(evaluations).map((subset) => summarizeEvaluations(subset, settings).metrics[metric])
  }
}
