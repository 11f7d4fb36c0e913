// Proposes a campaign that grows boosted trees.
import { TREE_FIELDS } from '#federation/trees/settings.ts'
import { sum } from '#util/sum.ts'
import { withFillValue } from '../columns/inputs.ts'
import { formatCells, listNames } from '../columns/profile.ts'
import { type Decision, explain, note, type Remark, set, warn } from '../decisions.ts'
import type { Draft } from '../proposal.ts'
import { applySettings } from '../settings.ts'

const TREES = { usual: 100, most: 300 }
/** From this many rows on, trees often still improve after 100 rounds. Otherwise until.patience ends the campaign. */
const MANY_ROWS = 5000
/** With this many rows on every node, a tenth is enough for early stopping. */
const LARGE_NODE_ROWS = 800
/** The default of `trainer.trees.minMembers`. */
const MIN_MEMBERS = 3

/** The most entries that a data set's `columns` can have. */
const MAX_RULES = 256
const SOURCE =
  'The campaign takes only the inputs and the output of this model, and replaces the rest by a tree ensemble.\nOn a cluster, kubectl apply -k puts the file into this ConfigMap.'
const TREND = warn(
  'model',
  'trees cannot follow a trend beyond the range of values that they were trained on',
  {
    flag: 'if the series has one, remove --model trees or use --model linear',
  },
)

export function proposeTrees(draft: Draft): Decision[] {
  const { task, rows, model, comments } = draft
  const rounds = sum(rows.values()) < MANY_ROWS ? TREES.usual : TREES.most
  const scale = explain('model.outputs.0.scale', 'The label has the same scale as an input and as an output.')
  return [
    explain('model.source', SOURCE),
    ...(comments.has(scale.subject) ? [scale] : []),
    set('campaign.rounds', rounds, 'Each round adds one tree, or one per class if there are three or more.'),
    ...warnOfLeaves(draft),
    ...(rows.size < MIN_MEMBERS ? PLAIN : proposeMasks(rows.size)),
    ...(task === 'forecast' && !model.outputs?.[0]?.classes ? [TREND] : []),
    ...proposeGaps(draft),
    ...proposeWeights(draft),
    ...proposeHoldout(draft),
  ]
}

/**
 * Warns if one group, such as a patient, has enough rows to fill a tree's leaf, which would reveal its label.
 * `init` may have read only part of the data, so it checks the mean group size as well as the largest group it saw.
 */
function warnOfLeaves({
  largestGroup,
  groups = new Map<string, number>(),
  rows,
  dataset,
  events,
}: Draft): Remark[] {
  const leafRows = TREE_FIELDS.minLeafRows.parse(undefined)
  const means = [...groups].map(([node, count]) => ({
    // If there are groups but no groupBy, the data comes from a sensor, whose groups are its devices.
    columns: dataset.groupBy ?? ['device'],
    rows: count > 0 ? Math.ceil((rows.get(node) ?? 0) / count) : 0,
  }))
  const [largest] = [...(largestGroup ? [largestGroup] : []), ...means].sort(
    (one, other) => other.rows - one.rows,
  )
  if (!largest || largest.rows < leafRows) return []
  const remedy = events
    ? 'treat the model as personal data, because no Rows guarantee covers labels from --events'
    : "replace --model trees with --epsilon 3 and name the person's column with --group, which trains a linear model under a Rows guarantee for each person"
  return [
    warn('leaves', 'a leaf can hold a single group', {
      choice: `the published model can reveal that group's label: a leaf needs ${leafRows} rows (minLeafRows), and one ${formatCells(largest.columns)} has at least ${largest.rows}`,
      flag: `if the groups are people, ${remedy}`,
    }),
  ]
}

const PLAIN = [
  set('campaign.trainer.type', 'Trees'),
  set(
    'campaign.trainer.trees.histograms',
    'Plain',
    `The hub can rebuild much of a node's binned rows from plain histograms. Masked needs ${MIN_MEMBERS} nodes.`,
  ),
  warn('masks', `masks need ${MIN_MEMBERS} nodes`, {
    choice:
      "trainer.trees.histograms is Plain: the hub can rebuild much of a node's binned rows from its histograms",
    flag: 'if you do not trust the hub with them, add nodes or remove --model trees',
  }),
]

function proposeMasks(nodes: number): Decision[] {
  const all = note('masks', `masked histograms need a group of ${MIN_MEMBERS}`, {
    choice: `all ${MIN_MEMBERS} nodes must be online in every round`,
  })
  return [
    set(
      'campaign.trainer',
      { type: 'Trees' },
      'Nodes mask their histograms, so the hub sees only the sums of groups.',
    ),
    ...(nodes === MIN_MEMBERS ? [all] : []),
  ]
}

/** Adds settings so that rows with a missing value or an unknown category get a prediction. Trees can handle both. */
function proposeGaps({ model: { inputs: [input] = [] }, dataset, sensor, decisions }: Draft): Decision[] {
  const { columns = [] } = input ?? {}
  const derived = new Set<unknown>(Object.values(dataset.calendar ?? {}))
  const filled = columns.flatMap((column, place) => {
    if (column.missing || derived.has(column.name)) return []
    // Fill with the center of a fixed scale if there is one, because filling with the mean would need a survey.
    const center = column.scale?.fixed?.center
    const { missing } =
      center === undefined
        ? withFillValue(column)
        : { missing: { type: 'Fixed' as const, fixed: { value: center } } }
    return set(`model.inputs.0.columns.${place}.missing`, missing)
  })
  const names = listNames(columns.filter(({ categories }) => categories))
  const isRemoved = decisions.some(({ subject, choice }) => subject === 'dataset.columns' && !choice)
  // Add no `whenUnknown` rule for a sensor (its collector drops unknown texts) or for sites (they already have a rule).
  if (names.length === 0 || isRemoved || sensor || dataset.columns?.some(({ whenUnknown }) => whenUnknown))
    return filled
  const listed = names.length + (dataset.columns?.length ?? 0) > MAX_RULES ? ['*'] : names
  const rules = listed.map((name) => ({ name, whenUnknown: 'Missing' as const }))
  return [
    ...filled,
    ...applySettings(dataset, { settings: { columns: rules }, removed: [] }),
    explain(
      'dataset.columns',
      'With whenUnknown, a new category counts as missing, and still gets a prediction.',
    ),
  ]
}

/** Trees estimate probabilities well, so with weaker weights a rare class would seldom be the most probable one. */
function proposeWeights({ comments }: Draft): Decision[] {
  const imbalance = comments.get('campaign.training.classWeights')
  const meaning = 'Balanced keeps the decision from defaulting to the frequent class.'
  return imbalance ? [set('campaign.training.classWeights', 'Balanced', `${imbalance}\n${meaning}`)] : []
}

function proposeHoldout({ rows }: Draft): Decision[] {
  const reason = 'The trees never train on the held-out rows, and a tenth is enough for nodes of this size.'
  return Math.min(...rows.values()) < LARGE_NODE_ROWS
    ? []
    : [set('campaign.evaluation.holdoutFraction', 0.1, reason)]
}
