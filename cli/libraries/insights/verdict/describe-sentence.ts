// Makes the sentences with which a verdict begins. Pure.
import { appendCoverage, type Coverage } from '#crds/common/coverage.ts'
import { formatList } from '#util/text/shorten.ts'
import { describeAlarms } from './alarms.ts'
import { describeDecisions } from './describe-evaluators.ts'
import { type Effect, findEffect, hasOwnScores, sortNodes } from './effects.ts'
import { capitalize, formatResult, formatScore, MAX_NAMES, SAMPLES } from './format.ts'
import type { NotCompared, Scores, ShownVerdict } from './verdict.ts'

const BASELINES: Readonly<Record<string, string>> = {
  MostFrequentClass: 'most frequent class',
  NoChange: 'no change',
  Mean: 'mean label',
  Chance: 'chance',
}

const NOT_COMPARED: Readonly<Record<NotCompared, string>> = {
  Cluster: 'on a cluster, no node trains alone for comparison',
  Unfinished: 'nodes train alone for comparison only after the campaign has completed',
  Interrupted: 'the run ended before the nodes had trained alone for comparison',
  Skipped: 'no node trained alone for comparison, because of --skip-alone',
  OneNode: 'only one node trained, so nothing was federated',
  NoTraining: 'the campaign only evaluates, so nothing was federated',
  ContainerTrainer: 'with a container trainer, no node trains alone for comparison',
  NoSamples: 'the nodes hold out too few samples for a comparison with training alone',
  Personal: 'these personal models were not compared with training alone',
  Private: 'under privacy, a comparison with training alone is kept only if it is on a test set',
  Failed: 'the comparison with training alone failed',
}

const CLAIMS = {
  Helped: 'federating helped',
  Hurt: 'federating hurt',
  Noise: 'federating made no clear difference',
  Unknown: 'there are too few independent samples to tell whether federating helped',
}

const COMPARISONS = {
  Helped: 'better than',
  Hurt: 'worse than',
  Noise: 'not clearly different from',
  Unknown: 'not clearly different from',
}

export const formatBaselineType = (type: string): string =>
  Object.hasOwn(BASELINES, type) ? (BASELINES[type] ?? type) : type

/** The baseline comes from the training labels if the nodes also trained alone, and else from the scored labels. */
export function describeBaseline({ baselineType = '', notCompared }: ShownVerdict): string {
  const origin = notCompared ? ' of the scored samples' : ' in training'
  return (
    formatBaselineType(baselineType) + (['Mean', 'MostFrequentClass'].includes(baselineType) ? origin : '')
  )
}

export function listSentences(verdict: ShownVerdict): string[] {
  const { notCompared, evaluators } = verdict
  const results = notCompared ? [describeResult(verdict, notCompared)] : describeComparison(verdict)
  const sentences = results.map((text) => `${capitalize(text)}.`)
  return [...sentences, ...describeAlarms(verdict), ...describeDecisions(evaluators)]
}

const describeMean = ({ seeds }: ShownVerdict): string =>
  seeds ? `, as the mean of ${seeds.count} seeds` : ''

function describeResult(verdict: ShownVerdict, reason: NotCompared): string {
  const { federated, baseline } = verdict.overall
  if (federated === undefined) return `There is no verdict: ${NOT_COMPARED[reason]}`
  const result = appendCoverage(
    `The model has ${verdict.metric} ${formatResult(verdict, federated)}`,
    verdict.coverage,
  )
  // Report a shortfall only against NoChange. Other baselines know the scored labels, so they can beat a useful model.
  const shortfall =
    verdict.baselineType === 'NoChange' ? describeShortfall(verdict, verdict.overall) : undefined
  const against =
    baseline === undefined ? '' : `, ${shortfall ?? 'against'} ${nameBaseline(verdict, verdict.overall)}`
  const scope = verdict.scoredOn === 'Evaluators' ? ` on ${SAMPLES.Evaluators}` : ''
  return `${result}${scope}${describeMean(verdict)}${against}; ${NOT_COMPARED[reason]}`
}

/** Returns undefined if the model beats the baseline, or if that is not known. */
function describeShortfall(verdict: ShownVerdict, scores: Scores): string | undefined {
  const { federated, baseline, overBaseline } = scores
  if (federated === undefined || baseline === undefined || !verdict.better) return undefined
  if (verdict.better === 'Higher' ? federated <= baseline : federated >= baseline) return 'no better than'
  return findEffect(overBaseline, verdict) === 'Noise' ? 'not clearly better than' : undefined
}

function nameBaseline(verdict: ShownVerdict, { baseline }: Scores): string {
  return `the baseline (${describeBaseline(verdict)}, ${formatScore(verdict, baseline)})`
}

/** Puts the result on the test set last, because a test set covers all nodes' conditions and so favors federating. */
function describeComparison(verdict: ShownVerdict): string[] {
  const { scoredOn, overall, own } = verdict
  if (scoredOn !== 'TestSet') return [describeOwnData(verdict, overall)]
  return [
    own?.overAlone ? describeOwnData(verdict, own) : describeUnpooled(verdict),
    describeTestSet(verdict),
  ]
}

function describeScores(verdict: ShownVerdict, { federated, alone }: Scores): string {
  const metric = verdict.isReconstruction ? `the reconstruction's ${verdict.metric}` : verdict.metric
  return `${metric} is ${formatScore(verdict, federated)} federated and ${formatScore(verdict, alone)} alone`
}

/**
 * Says whether federating helped on the nodes' own data, for example "federating helped (SCORES), but it hurt edge-2".
 * The scores come before any node's name, so that readers do not take them for that node's scores.
 */
function describeOwnData(verdict: ShownVerdict, pooled: Scores): string {
  const effect = findEffect(pooled.overAlone, verdict) ?? 'Unknown'
  const scores =
    appendCoverage(describeScores(verdict, pooled), countCompared(verdict)) + describeMean(verdict)
  const shortfall = describeShortfall(verdict, pooled)
  const warning = shortfall && `the federated model is ${shortfall} ${nameBaseline(verdict, pooled)}; `
  const claim = `${warning ? `${warning}compared with training alone, ` : ''}${CLAIMS[effect]} on the nodes' own data`
  const exceptions = listExceptions(verdict, effect)
  if (exceptions === '') return `${claim}: ${scores}`
  const conjunction = effect === 'Hurt' && sortNodes(verdict).helped.length === 0 ? 'and' : 'but'
  return `${claim} (${scores}), ${conjunction} it ${exceptions}`
}

function listExceptions(verdict: ShownVerdict, overall?: Effect): string {
  const { helped, hurt, doubtful } = sortNodes(verdict)
  const named = { helped: overall === 'Helped' ? [] : helped, hurt, 'may have hurt': doubtful }
  return Object.entries(named)
    .flatMap(([verb, names]) => (names.length > 0 ? `${verb} ${formatList(names, MAX_NAMES)}` : []))
    .join(' and ')
}

/** The fallback if overall scores are missing, as in verdicts of release 0.5.0 and of campaigns with `spec.privacy`. */
function describeUnpooled(verdict: ShownVerdict): string {
  if (!hasOwnScores(verdict))
    return "these results do not show whether federating helped on the nodes' own data"
  return `on their own data, federating ${listExceptions(verdict) || 'made no clear difference for any node'}`
}

function describeTestSet(verdict: ShownVerdict): string {
  const { overall } = verdict
  const effect = COMPARISONS[findEffect(overall.overAlone, verdict) ?? 'Unknown']
  const shortfall = describeShortfall(verdict, overall)
  const warning = shortfall ? `${shortfall} ${nameBaseline(verdict, overall)}, and it is ` : ''
  return `on the test set, which can include conditions that a node never saw, the federated model is ${warning}${effect} a node's own: ${describeScores(verdict, overall)}${describeMean(verdict)}`
}

/** Counts the nodes that the comparison with training alone covers, such as 3 of 5. Undefined if it covers all. */
function countCompared(verdict: ShownVerdict): Coverage {
  const { scoredOn, nodes, omittedNodes = 0 } = verdict
  const compared = nodes.filter(
    ({ skipped, isWorst, own }) => !skipped && !isWorst && (scoredOn !== 'TestSet' || own?.samples),
  ).length
  const eligible = nodes.length + omittedNodes
  return compared < eligible ? { nodes: compared, eligible } : undefined
}
