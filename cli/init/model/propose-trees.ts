// Proposes a campaign that grows boosted trees.
import { TREE_FIELDS } from '#federation/trees/settings.ts'
import { sum } from '#util/sum.ts'
import { type CampaignFields, type Commented, extendCampaign, type Proposal } from '../proposal.ts'
import { formatCells } from '../columns/profile.ts'

const TREES = { usual: 100, most: 300 }
/** From this many rows on, trees often still improve after 100 rounds. Otherwise until.patience ends the campaign. */
const MANY_ROWS = 5000
/** With this many rows on every node, a tenth is enough for early stopping. */
const LARGE_NODE_ROWS = 800
/** The default of `trainer.trees.minMembers`. */
const MIN_MEMBERS = 3

export function withTrees(proposal: Proposal): Proposal {
  const nodes = proposal.rows.size
  const isPlain = nodes < MIN_MEMBERS
  const hasTrend = proposal.task === 'forecast' && !proposal.model.fields.outputs?.[0]?.classes
  const warnings = [
    ...proposal.warnings,
    ...warnOfLeaves(proposal),
    ...(isPlain
      ? [
          `masks need ${MIN_MEMBERS} nodes, so trainer.trees.histograms is Plain: the hub can rebuild much of a node's binned rows from its histograms; if you do not trust the hub with them, add nodes or remove --model trees`,
        ]
      : []),
    ...(hasTrend
      ? [
          'trees cannot follow a trend beyond the range of values that they were trained on; if the series has one, remove --model trees or use --model linear',
        ]
      : []),
  ]
  const note = `masked histograms need a group of ${MIN_MEMBERS}, so all ${MIN_MEMBERS} nodes must be online in every round`
  const notes = [...proposal.notes, ...(nodes === MIN_MEMBERS ? [note] : [])]
  const comments = {
    ...proposal.model.comments,
    ...('outputs.0.scale' in proposal.model.comments && {
      'outputs.0.scale': 'The label has the same scale as an input and as an output.',
    }),
    source:
      'The campaign takes only the inputs and the output of this model, and replaces the rest by a tree ensemble.\nOn a cluster, kubectl apply -k puts the file into this ConfigMap.',
  }
  const described = { ...proposal, notes, warnings, model: { ...proposal.model, comments } }
  const rounds = {
    fields: { rounds: sum(proposal.rows.values()) < MANY_ROWS ? TREES.usual : TREES.most },
    comments: { rounds: 'Each round adds one tree, or one per class if there are three or more.' },
  }
  return [
    rounds,
    isPlain ? PLAIN : proposeMasks(nodes),
    proposeWeights(proposal),
    proposeHoldout(proposal),
  ].reduce(extendCampaign, described)
}

/** Where few or no rows were read, the mean size of a node's groups still shows how large one of them must be. */
function warnOfLeaves({
  largestGroup,
  groups = new Map<string, number>(),
  rows,
  dataset,
  events,
}: Proposal): string[] {
  const leafRows = TREE_FIELDS.minLeafRows.parse(undefined)
  const means = [...groups].map(([node, count]) => ({
    // Only a sensor has groups without groupBy.
    columns: dataset.fields.groupBy ?? ['device'],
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
    `a leaf can hold a single group, so the published model can reveal that group's label: a leaf needs ${leafRows} rows (minLeafRows), and one ${formatCells(largest.columns)} has at least ${largest.rows}; if the groups are people, ${remedy}`,
  ]
}

const PLAIN: Commented<CampaignFields> = {
  fields: { trainer: { type: 'Trees', trees: { histograms: 'Plain' } } },
  comments: {
    'trainer.trees.histograms': `The hub can rebuild much of a node's binned rows from plain histograms. Masked needs ${MIN_MEMBERS} nodes.`,
  },
}

function proposeMasks(nodes: number): Commented<CampaignFields> {
  const minUpdates = Math.max(MIN_MEMBERS, Math.floor(nodes / 2) + 1)
  return {
    fields: { trainer: { type: 'Trees' }, completion: { minUpdates } },
    comments: {
      trainer: 'Nodes mask their histograms, so the hub sees only the sums of groups.',
      completion: `A round counts if ${minUpdates} of the ${nodes} nodes finish it: a majority, and at least a group of ${MIN_MEMBERS} for the masks.`,
    },
  }
}

/** Trees estimate probabilities well, so with weaker weights a rare class would seldom be the most probable one. */
function proposeWeights({ campaign: { fields, comments } }: Proposal): Commented<CampaignFields> {
  if (!fields.training?.classWeights) return { fields: {}, comments: {} }
  const meaning =
    'Balanced keeps the decision from defaulting to the frequent class. The probabilities are then\nthose of data with equally frequent classes, so they overstate a rare class.'
  return {
    fields: { training: { classWeights: 'Balanced' } },
    comments: { 'training.classWeights': `${comments['training.classWeights']}\n${meaning}` },
  }
}

function proposeHoldout({ rows, campaign }: Proposal): Commented<CampaignFields> {
  if (Math.min(...rows.values()) < LARGE_NODE_ROWS) return { fields: {}, comments: {} }
  return {
    fields: { evaluation: { ...campaign.fields.evaluation, holdoutFraction: 0.1 } },
    comments: {
      'evaluation.holdoutFraction':
        'The trees never train on the held-out rows, and a tenth is enough for nodes of this size.',
    },
  }
}
