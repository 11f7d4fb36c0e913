// Trains a node's rounds alone, and chooses the one that it keeps.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getBestMetric } from '#crds/federated-round/spec-access.ts'
import { applySplit } from '#data-readers/sample-set.ts'
import { isBetter } from '#federation/metrics/settings.ts'
import { type NodeEvaluation, summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { TrainingDiverged } from '#training/index.ts'
import type { AloneEngine, AloneRound, Learner } from './alone-engine.ts'
import { listSubsets } from './jackknife.ts'
import { evaluateSamples, type EvaluationContext, type ScoredSamples } from './scored-samples.ts'

/** With more folds, each choice would rest on a few more samples, but every round would cost more. */
const FOLDS = 4

interface AlonePlan extends Pick<AloneEngine, 'patience'> {
  readonly node: string
  readonly spec: FederatedRoundSpec
  readonly rounds: readonly AloneRound[]
  readonly heldOut: ScoredSamples
}

interface Trained {
  readonly parameters: Float32Array
  /** For the node's held-out samples: each block gets the round that is best on the other folds. */
  readonly byBlock: (block: number) => Float32Array
  readonly warnings: string[]
  /** The number of rounds that the node trained. */
  readonly count: number
}

type Best = { parameters: Float32Array; value: number; round: number } | undefined

/**
 * If the campaign's held-out samples decide which round it ends with, the node keeps its best round too. A few samples
 * would flatter the round that they have chosen themselves, and that bias would add up over the nodes.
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
  /** On all folds, and then without each of them. */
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

/** The function returns the metric on all folds, and then without each of them. */
function createScorer({ source, blocks }: ScoredSamples, metric: string, context: EvaluationContext) {
  const settings = { metrics: [metric], minimumSamples: 0 }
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
