// Collects what the federated model uses and where it errs, on the samples of the verdict's overall row.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { describeClasses } from '#federation/metrics/details.ts'
import type { Group } from '#federation/metrics/group.ts'
import { type Explanation, MAX_NAME_LENGTH } from '#insights/verdict/explanation.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { getErrorMessage } from '#util/errors.ts'
import { sumBy } from '#util/sum.ts'
import type { AloneResult } from './alone-trainer.ts'
import type { Evidence } from './evidence.ts'
import { isComplete, pool } from './scores.ts'
import type { AloneThreads } from './train-alone.ts'
import { choosePositive, describeTwoClasses } from './two-classes.ts'

export async function explainModel(
  results: readonly AloneResult[],
  { spec, verdict }: { spec: FederatedRoundSpec; verdict: ShownVerdict | undefined },
  threads: AloneThreads,
): Promise<{ explanation?: Explanation; warnings: string[] }> {
  const { metric, scoredOn } = verdict ?? {}
  const all = results.filter(isComplete).flatMap(({ explained }) => explained ?? [])
  const [first] = all
  if (!metric || first?.isTestSet !== (scoredOn === 'TestSet')) return { warnings: [] }
  // A test set is the same for all nodes.
  const parts = first.isTestSet ? [first] : all
  const classes = pool(parts.flatMap(({ ranking }) => ranking ?? []))
  const samples = sumBy(parts, ({ ranking }) => ranking?.samples ?? 0)
  const { confusion, ...curves } = explainClasses(classes, samples, first)
  // Personal models have coefficients of their own. A shared model must be linear on the samples of every node.
  const isLinear = !spec.personalization && parts.every(({ coefficients }) => coefficients)
  const explanation = {
    ...curves,
    ...(spec.privacy && { confusion }),
    ...(isLinear && { coefficients: first.coefficients }),
  }
  const draws = parts.flatMap(({ draw }) => draw ?? [])
  if (draws.length === 0) return { explanation, warnings: [] }
  // The stored size of the draw would reveal the number of training samples.
  const trained = spec.privacy ? 0 : sumBy(results, (each) => each.trained)
  const inputs = await threads
    .measureImportance({ kind: 'importance', draws, metric, trained })
    .catch(getErrorMessage)
  if (typeof inputs !== 'object') {
    const reason = inputs ?? `${metric} is undefined on the shuffled samples`
    return { explanation, warnings: [`the importance of the inputs is unknown: ${reason}`] }
  }
  return {
    explanation: { ...explanation, inputs },
    warnings: [],
  }
}

function explainClasses(
  group: Group | undefined,
  samples: number,
  { classes: names = [], classWeights = [] }: Evidence,
): Explanation {
  if (!group) return {}
  const getName = (index: number): string => (names[index] ?? String(index)).slice(0, MAX_NAME_LENGTH)
  const pooled = group.model.finish()
  const { size } = pooled.target
  const [scores] = size === 2 ? (pooled.scores ?? []) : []
  const { index, scores: ranked } = scores ? choosePositive(scores) : { index: 1 }
  const curves =
    ranked && describeTwoClasses(ranked, samples, index === 1 ? classWeights : classWeights.toReversed())
  const { confusion } = describeClasses(pooled, group.confusion, group.meanWeight)
  const rows = Array.from({ length: confusion.length / size }, (_, row) => ({
    label: getName(row),
    predicted: confusion.slice(row * size, (row + 1) * size),
  }))
  return {
    ...(curves && { twoClasses: { positive: getName(index), ...curves } }),
    ...(rows.length > 0 && { confusion: rows }),
  }
}
