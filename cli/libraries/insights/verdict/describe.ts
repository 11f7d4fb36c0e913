// Makes the sentence and the table of a verdict, for the terminal, the dashboard and the report. Pure.
import { REFIT_HOLDOUT } from '#federation/campaign-types.ts'
import { formatList } from '#util/text/shorten.ts'
import { listEvaluatorNotes } from './describe-evaluators.ts'
import { describeBaseline, listSentences } from './describe-sentence.ts'
import { type Effect, findEffect, hasOwnScores, lacksOwnScores, listNodeRows, sortNodes } from './effects.ts'
import { formatDifference, formatResult, formatScore, formatValue, MAX_NAMES, SAMPLES } from './format.ts'
import type { NodeScores, Scores, ShownVerdict } from './verdict.ts'

export type ColumnKey = keyof ReturnType<typeof formatCells>

export interface VerdictText {
  readonly sentence: string
  /** `sentence`, split into single sentences. The first has the main result. */
  readonly sentences: readonly string[]
  /** Names the metric and the samples. */
  readonly caption: string
  /** Columns without any value are omitted. The first holds names, and the others are best aligned right. */
  readonly columns: readonly { readonly key: ColumnKey; readonly title: string }[]
  /** A row for each node, one for all nodes together, and one for a test set. A cell without a value is empty. */
  readonly rows: readonly {
    readonly cells: Record<ColumnKey, string>
    readonly effect: Effect | undefined
    readonly scores: Scores
  }[]
  /** What the user could try next, such as personalization for a node that federating hurt. */
  readonly nextSteps: readonly string[]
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

const SKIPPED: Readonly<Record<NonNullable<NodeScores['skipped']>, string>> = {
  NeverTrained: 'never trained in the campaign',
  NoSamples: 'too few held-out samples',
  Failed: 'training alone failed',
}

const EFFECTS = { Helped: 'helped', Hurt: 'hurt', Noise: 'noise', Unknown: 'too few' }

/** By the verdict's remedy: the setting that turns it on, and the one that strengthens it. */
const REMEDIES = {
  Ditto: [
    'set personalization: { type: Ditto, ditto: { lambda: 0.1 }, serve: Personalized }',
    'lower personalization.ditto.lambda',
  ],
  LocalParameters: [
    'set personalization: { type: LocalParameters, localParameters: { names: [LAST_LAYER] }, serve: Personalized }, with names from `tributary model inspect`,',
    'list more parameters in personalization.localParameters.names',
  ],
}

export function describeVerdict(stored: ShownVerdict): VerdictText {
  const { overall, own, nodes } = stored.seeds ?? stored
  const verdict = { ...stored, overall, own, nodes }
  const { metric, better, scoredOn, notCompared } = verdict
  const direction = better ? ` (${better.toLowerCase()} is better)` : ''
  const last = { ...overall, name: hasOwnScores(verdict) ? 'test set' : 'overall' }
  const pooled = own ? [{ ...own, name: 'overall' }] : []
  const rows = [...listNodeRows(verdict), ...pooled, last].map((scores) => {
    const effect =
      scores === last || !lacksOwnScores(verdict) ? findEffect(scores.overAlone, verdict) : undefined
    return { cells: formatCells(verdict, scores, effect), effect, scores }
  })
  const sentences = listSentences(verdict)
  const samples = (hasOwnScores(verdict) ? "each node's held-out samples and on " : '') + SAMPLES[scoredOn]
  return {
    sentence: sentences.join(' '),
    sentences,
    caption: `${verdict.weights ? 'weighted ' : ''}${metric}${direction} on ${samples}`,
    columns: COLUMNS.filter((key) => rows.some(({ cells }) => cells[key] !== '')).map((key) => ({
      key,
      title: key === 'federated' && notCompared === 'NoTraining' ? 'model' : key,
    })),
    rows,
    nextSteps: [describeRemedy(verdict), describeHeldOut(verdict)].filter((step) => step !== undefined),
    notes: listNotes(verdict),
  }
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
  const { overall, baselineType } = verdict
  const legend = [
    baselineType === undefined
      ? overall.overAlone && 'This metric has no baseline.'
      : `Baseline: ${describeBaseline(verdict)}.`,
    overall.overAlone?.margin !== undefined &&
      (verdict.seeds
        ? 'Noise: within the paired 95 % interval (±), which covers the samples and training.seed, but not the initial weights.'
        : 'Noise: within the paired 95 % interval (±). The seed can change more; simulate --seeds shows that.'),
  ]
  return [
    legend.filter(Boolean).join(' '),
    listNodeRows(verdict).some(({ overAlone }) => findEffect(overAlone, verdict) === 'Unknown') &&
      'Too few: an interval needs 20 samples, from at least three groups or periods if the data has them. A rare class needs more.',
    ...listSeedNotes(verdict),
    ...listTestSetNotes(verdict),
    ...listSampleNotes(verdict),
    ...listEvaluatorNotes(verdict),
    verdict.isPersonal &&
      "Federated is each node's personal model, which is meant for its own data. Only agents serve it, with personalization.serve: Personalized; a saved file is the global model.",
    verdict.isReconstruction && 'To compare how well anomalies are found, mark some in a test set.',
    verdict.isPerGroup &&
      'The score is a mean over the protected groups, so a group with many samples counts once.',
    verdict.hasGrown && 'The data grew during the campaign, and the nodes alone trained on all of it.',
    describeLeftOut(verdict),
    !verdict.isStorable && 'Privacy does not protect scores on held-out samples, so they are not stored.',
  ].filter((note): note is string => typeof note === 'string' && note !== '')
}

function describeLeftOut(verdict: ShownVerdict): string | false {
  const { nodes, omittedNodes = 0 } = verdict
  const skipped = Object.entries(SKIPPED).flatMap(([reason, text]) => {
    const names = nodes.filter((node) => node.skipped === reason).map(({ name }) => name)
    return names.length > 0 ? [`${formatList(names, MAX_NAMES)} (${text})`] : []
  })
  const leftOut = [
    ...skipped,
    ...nodes.flatMap(({ name, isWorst }) => (isWorst ? `${name} (listed because it scored worst)` : [])),
    ...(omittedNodes > 0 ? [`${omittedNodes} more (at most ${nodes.length} train alone)`] : []),
  ]
  const row = hasOwnScores(verdict) ? 'the overall scores' : 'overall'
  return leftOut.length > 0 && `Nodes left out of ${row}: ${leftOut.join('; ')}.`
}

function listSampleNotes({
  weights,
  withheldNodes,
  scoredOn,
  overall,
  isPersonal,
}: ShownVerdict): (string | false)[] {
  return [
    scoredOn === 'HeldOut' &&
      overall.overAlone !== undefined &&
      !isPersonal &&
      'Each node is scored only on its own data; a test set also shows other cases.',
    weights === 'Rough' && 'The scores may be far off, because a few samples have most of the weight.',
    withheldNodes !== undefined &&
      `The baseline, and any metric that needs statistics, leaves out ${withheldNodes} of the nodes, which sent none.`,
  ]
}

function describeRemedy(verdict: ShownVerdict): string | undefined {
  const { remedy, isPersonal } = verdict
  const { hurt, doubtful } = sortNodes(verdict)
  if (!remedy || hurt.length + doubtful.length === 0) return undefined
  const setting = `${REMEDIES[remedy][isPersonal ? 1 : 0]} in the FederatedRound`
  if (hurt.length > 0) return `Next: for ${formatList(hurt, MAX_NAMES)}, ${setting}.`
  return `Next: raise evaluation.holdoutFraction to be sure about ${formatList(doubtful, MAX_NAMES)}. If the loss stays, ${setting}.`
}

function describeHeldOut({ heldOut }: ShownVerdict): string | undefined {
  if (!heldOut) return undefined
  const share = `${Number((100 * heldOut.share).toPrecision(3))} % of each node's samples`
  if (heldOut.share <= REFIT_HOLDOUT)
    return `Only ${share} are held out, so scores on them can be far off. Judge a refit by its first campaign, or by a test set.`
  if (!heldOut.isNewest) return undefined
  const newest = `the newest ${share} (without times, the last), which were held out`
  // "Up to", because with differential privacy for rows, a large node holds out less than the configured share.
  if (!heldOut.canRefit) return `The model has not learned up to ${newest}.`
  return `The model has not learned ${newest}. Next: train on them too, with \`tributary simulate --refit\` or \`tributary refit\`.`
}

function listSeedNotes(verdict: ShownVerdict): (string | false)[] {
  if (!verdict.seeds) return []
  const { spread, failed, count } = verdict.seeds
  const partial = listNodeRows(verdict).flatMap(({ name, seeds = count }) =>
    seeds < count ? `${name} (${seeds})` : [],
  )
  const parts = (['federated', 'alone'] as const).flatMap((key) =>
    spread[key] === undefined ? [] : `${formatValue(verdict, spread[key], spread[key])} ${key}`,
  )
  return [
    parts.length > 0 &&
      `The standard deviation between the seeds is ${parts.join(' and ')}${verdict.own ? ' on the test set' : ''}.`,
    partial.length > 0 && `Some nodes have a score with fewer of the seeds: ${partial.join(', ')}.`,
    failed > 0 && `The means leave out ${failed} more of the seeds, which gave no comparable result.`,
  ]
}

function listTestSetNotes(verdict: ShownVerdict): (string | false)[] {
  const { nodes, scoredOn } = verdict
  if (scoredOn !== 'TestSet' || nodes.length === 0) return []
  if (!hasOwnScores(verdict)) return ['All rows of the table are on the test set.']
  const compared = nodes.filter(({ skipped }) => !skipped)
  const alone = compared
    .filter(({ isWorst }) => !isWorst)
    .map(({ name, alone }) => `${name} ${formatScore(verdict, alone)}`)
  const unscored = compared.filter(({ own }) => !own?.overAlone).map(({ name }) => name)
  return [
    `On the test set, alone is the mean of ${alone.join(', ')}.`,
    unscored.length > 0 &&
      `The held-out samples of ${formatList(unscored, MAX_NAMES)} are too few or too alike for a score.`,
  ]
}
