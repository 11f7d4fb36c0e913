// Makes the sentence and the table of a verdict, for the terminal, the dashboard and the report. Pure.
import { appendCoverage, type Coverage } from '#crds/common/coverage.ts'
import { formatList } from '#lib/text/shorten.ts'
import { formatDifference, formatResult, formatScore, SAMPLES } from './format.ts'
import type { Difference, NodeScores, NotCompared, ShownVerdict } from './verdict.ts'

/** Unknown: there are too few samples for an interval. */
export type Effect = 'Helped' | 'Hurt' | 'Noise' | 'Unknown'

export type ColumnKey = keyof ReturnType<typeof formatCells>

export interface VerdictText {
  readonly sentence: string
  /** Names the metric and the samples. */
  readonly caption: string
  /** Columns without any value are omitted. The first holds names, and the others are best aligned right. */
  readonly columns: readonly { readonly key: ColumnKey; readonly title: string }[]
  /** The nodes, then the overall scores. A cell without a value is empty. */
  readonly rows: readonly { readonly cells: Record<ColumnKey, string>; readonly effect: Effect | undefined }[]
  /** How to read the table, and what it leaves out. */
  readonly notes: readonly string[]
}

const COLUMNS: ColumnKey[] = [
  'node',
  'samples',
  'baseline',
  'start',
  'alone',
  'federated',
  'difference',
  'effect',
]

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
  Personal: 'personal models are not compared with training alone',
  Private: 'under privacy, a comparison with training alone is kept only if there is a test set',
  Failed: 'the comparison with training alone failed',
}

const SKIPPED: Readonly<Record<NonNullable<NodeScores['skipped']>, string>> = {
  NeverTrained: 'never trained in the campaign',
  NoSamples: 'too few held-out samples',
  Failed: 'training alone failed',
}

const EFFECTS = { Helped: 'helped', Hurt: 'hurt', Noise: 'noise', Unknown: 'too few' }
const MAX_NAMES = 3

export const formatBaselineType = (type: string): string =>
  Object.hasOwn(BASELINES, type) ? (BASELINES[type] ?? type) : type

/** Only nodes that train alone report their training labels. A campaign's own baseline uses the scored ones. */
export function describeBaseline({ baselineType = '', notCompared }: ShownVerdict): string {
  const origin = notCompared ? ' of the scored samples' : ' in training'
  return (
    formatBaselineType(baselineType) + (['Mean', 'MostFrequentClass'].includes(baselineType) ? origin : '')
  )
}

export function describeVerdict(verdict: ShownVerdict): VerdictText {
  const { metric, better, scoredOn, overall, nodes, notCompared } = verdict
  const direction = better ? ` (${better.toLowerCase()} is better)` : ''
  const rows = [...nodes, { ...overall, name: 'overall' }].map((line) => {
    const effect = findEffect(line.overAlone, verdict)
    return { cells: formatCells(verdict, line, effect), effect }
  })
  return {
    sentence: `${notCompared ? describeResult(verdict, notCompared) : describeComparison(verdict)}.`,
    caption: `${verdict.weights ? 'weighted ' : ''}${metric}${direction} on ${SAMPLES[scoredOn]}`,
    columns: COLUMNS.filter((key) => rows.some(({ cells }) => cells[key] !== '')).map((key) => ({
      key,
      title: key === 'federated' && notCompared === 'NoTraining' ? 'model' : key,
    })),
    rows,
    notes: listNotes(verdict),
  }
}

function findEffect(difference: Difference | undefined, { better }: ShownVerdict): Effect | undefined {
  if (!difference) return undefined
  const { value, margin } = difference
  if (margin === undefined) return 'Unknown'
  if (Math.abs(value) <= margin) return 'Noise'
  return value > 0 === (better === 'Higher') ? 'Helped' : 'Hurt'
}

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
  return `${result}${against}; ${NOT_COMPARED[reason]}`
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
  const effect = describeEffect(verdict, appendCoverage(scores, countCompared(verdict)))
  const shortfall = describeShortfall(verdict)
  if (shortfall === undefined) return effect.charAt(0).toUpperCase() + effect.slice(1)
  return `The federated model is ${shortfall} ${nameBaseline(verdict)}; compared with training alone, ${effect}`
}

/** A test set belongs to no node, but held-out samples come only from the nodes that also trained alone. */
function countCompared({ scoredOn, nodes, omittedNodes = 0 }: ShownVerdict): Coverage {
  const compared = nodes.filter(({ skipped }) => !skipped).length
  const eligible = nodes.length + omittedNodes
  return scoredOn !== 'TestSet' && compared < eligible ? { nodes: compared, eligible } : undefined
}

/** The scores come before the exceptions, so that nobody takes them for those of a named node. */
function describeEffect(verdict: ShownVerdict, scores: string): string {
  const effect = findEffect(verdict.overall.overAlone, verdict) ?? 'Unknown'
  if (effect === 'Unknown')
    return `there are too few independent samples to tell whether federating helped: ${scores}`
  const exceptions = (['Helped', 'Hurt'] as const).flatMap((other) => {
    const nodes = verdict.nodes.filter(({ overAlone }) => findEffect(overAlone, verdict) === other)
    const names = nodes.map(({ name }) => name)
    return other === effect || names.length === 0 ? [] : [`${EFFECTS[other]} ${formatList(names, MAX_NAMES)}`]
  })
  const overall = effect === 'Noise' ? 'made no clear difference' : EFFECTS[effect]
  return `federating ${overall}${exceptions.length > 0 ? ` overall (${scores}), but ${exceptions.join(' and ')}` : `: ${scores}`}`
}

function formatCells(verdict: ShownVerdict, line: NodeScores, effect: Effect | undefined) {
  return {
    node: line.name,
    samples: String(line.samples ?? ''),
    baseline: formatScore(verdict, line.baseline),
    start: formatScore(verdict, line.start),
    alone: formatScore(verdict, line.alone),
    federated: formatResult(verdict, line.federated),
    difference: formatDifference(verdict, line.overAlone),
    effect: effect ? EFFECTS[effect] : '',
  }
}

function listNotes(verdict: ShownVerdict): string[] {
  const { overall, nodes, baselineType, omittedNodes = 0 } = verdict
  const legend = [
    baselineType === undefined
      ? overall.overAlone && 'This metric has no baseline.'
      : `Baseline: ${describeBaseline(verdict)}.`,
    overall.overAlone?.margin !== undefined &&
      'Noise: within the paired 95 % interval (±). Another training.seed can change the result by more.',
  ]
  const skipped = Object.entries(SKIPPED).flatMap(([reason, text]) => {
    const names = nodes.filter((node) => node.skipped === reason).map(({ name }) => name)
    return names.length > 0 ? [`${formatList(names, MAX_NAMES)} (${text})`] : []
  })
  const leftOut = [
    ...skipped,
    ...(omittedNodes > 0 ? [`${omittedNodes} more (at most ${nodes.length} train alone)`] : []),
  ]
  return [
    legend.filter(Boolean).join(' '),
    ...listSampleNotes(verdict),
    verdict.isPersonal && "Federated is each node's personal model.",
    verdict.isReconstruction && 'To compare how well anomalies are found, mark some in a test set.',
    verdict.hasGrown && 'The data grew during the campaign, and the nodes alone trained on all of it.',
    leftOut.length > 0 && `Nodes left out of overall: ${leftOut.join('; ')}.`,
    !verdict.isStorable && 'Privacy does not protect these scores, so they are not stored.',
  ].filter((note): note is string => typeof note === 'string' && note !== '')
}

function listSampleNotes({ weights, withheldNodes, scoredOn, overall }: ShownVerdict): (string | false)[] {
  return [
    scoredOn === 'HeldOut' &&
      overall.overAlone !== undefined &&
      'Each node is scored only on its own data; a test set also shows other cases.',
    weights === 'Rough' && 'The scores may be far off, because a few samples have most of the weight.',
    withheldNodes !== undefined &&
      `The baseline, and any metric that needs statistics, leaves out ${withheldNodes} of the nodes, which sent none.`,
  ]
}
