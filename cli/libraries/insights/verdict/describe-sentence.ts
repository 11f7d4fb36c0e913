// Makes the sentences with which a verdict begins. Pure.
import { appendCoverage, type Coverage } from '#crds/common/coverage.ts'
import { formatList } from '#util/text/shorten.ts'
import { describeDecisions } from './describe-evaluators.ts'
import { findEffect, sortNodes } from './effects.ts'
import { formatResult, formatScore, MAX_NAMES, SAMPLES } from './format.ts'
import type { NotCompared, ShownVerdict } from './verdict.ts'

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

export const formatBaselineType = (type: string): string =>
  Object.hasOwn(BASELINES, type) ? (BASELINES[type] ?? type) : type

/** Only nodes that train alone report their training labels. A campaign's own baseline uses the scored ones. */
export function describeBaseline({ baselineType = '', notCompared }: ShownVerdict): string {
  const origin = notCompared ? ' of the scored samples' : ' in training'
  return (
    formatBaselineType(baselineType) + (['Mean', 'MostFrequentClass'].includes(baselineType) ? origin : '')
  )
}

export function describeOutcome(verdict: ShownVerdict): string {
  const { notCompared, evaluators } = verdict
  const result = notCompared ? describeResult(verdict, notCompared) : describeComparison(verdict)
  return [`${result}.`, ...describeDecisions(evaluators)].join(' ')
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
  // A baseline that knows the scored labels can beat a useful model, for example if the labels have a trend.
  const shortfall = verdict.baselineType === 'NoChange' ? describeShortfall(verdict) : undefined
  const against = baseline === undefined ? '' : `, ${shortfall ?? 'against'} ${nameBaseline(verdict)}`
  const scope = verdict.scoredOn === 'Evaluators' ? ` on ${SAMPLES.Evaluators}` : ''
  return `${result}${scope}${describeMean(verdict)}${against}; ${NOT_COMPARED[reason]}`
}

/** Returns undefined if the model beats the baseline, or if that is not known. */
function describeShortfall(verdict: ShownVerdict): string | undefined {
  const { federated, baseline, overBaseline } = verdict.overall
  if (federated === undefined || baseline === undefined || !verdict.better) return undefined
  if (verdict.better === 'Higher' ? federated <= baseline : federated >= baseline) return 'no better than'
  return findEffect(overBaseline, verdict) === 'Noise' ? 'not clearly better than' : undefined
}

function nameBaseline(verdict: ShownVerdict): string {
  return `the baseline (${describeBaseline(verdict)}, ${formatScore(verdict, verdict.overall.baseline)})`
}

/** A model that does not beat the baseline is of no use, so that fact comes before any praise. */
function describeComparison(verdict: ShownVerdict): string {
  const { federated, alone } = verdict.overall
  const metric = verdict.isReconstruction ? `the reconstruction's ${verdict.metric}` : verdict.metric
  const scores = `${metric} is ${formatScore(verdict, federated)} federated and ${formatScore(verdict, alone)} alone`
  const effect = describeEffect(
    verdict,
    appendCoverage(scores, countCompared(verdict)) + describeMean(verdict),
  )
  const shortfall = describeShortfall(verdict)
  if (shortfall === undefined) return effect.charAt(0).toUpperCase() + effect.slice(1)
  return `The federated model is ${shortfall} ${nameBaseline(verdict)}; compared with training alone, ${effect}`
}

/** A test set belongs to no node, but held-out samples come only from the nodes that also trained alone. */
function countCompared({ scoredOn, nodes, omittedNodes = 0 }: ShownVerdict): Coverage {
  const compared = nodes.filter(({ skipped, isWorst }) => !skipped && !isWorst).length
  const eligible = nodes.length + omittedNodes
  return scoredOn !== 'TestSet' && compared < eligible ? { nodes: compared, eligible } : undefined
}

/** The scores come before the exceptions, so that nobody takes them for those of a named node. */
function describeEffect(verdict: ShownVerdict, scores: string): string {
  const effect = findEffect(verdict.overall.overAlone, verdict) ?? 'Unknown'
  const overall = {
    Helped: 'federating helped',
    Hurt: 'federating hurt',
    Noise: 'federating made no clear difference',
    Unknown: 'there are too few independent samples to tell whether federating helped',
  }[effect]
  const { helped, hurt, doubtful } = sortNodes(verdict)
  const named = { helped: effect === 'Helped' ? [] : helped, hurt, 'may have hurt': doubtful }
  const exceptions = Object.entries(named).flatMap(([verb, names]) =>
    names.length > 0 ? `${verb} ${formatList(names, MAX_NAMES)}` : [],
  )
  const scope = verdict.scoredOn === 'TestSet' ? ' on the test set' : ''
  if (exceptions.length === 0) return `${overall}${scope}: ${scores}`
  const conjunction = effect === 'Hurt' && helped.length === 0 ? 'and' : 'but'
  const subject = effect === 'Unknown' ? 'it ' : ''
  return `${overall}${scope || ' overall'} (${scores}), ${conjunction} ${subject}${exceptions.join(' and ')}`
}
