// The facts that answer "did federating help?". The sentence and the table are made from them when they are shown.
// A verdict holds no free text, so no error message can carry a cell or a file name into a record.
import * as z from 'zod'
import { Coverage } from '#crds/common/coverage-fields.ts'
import { Explanation } from './explanation.ts'

export const MAX_NODES_ALONE = 8
/** A score on fewer of a node's samples could reveal one of their labels. */
export const MIN_HELD_OUT = 5

const count = z.int().min(0)

/** The federated model's score minus another score on the same samples. */
const Difference = z.object({
  value: z.number(),
  /** Half the width of the paired 95 % interval. Absent if there are too few samples for one. */
  margin: z.number().min(0).optional(),
})
export type Difference = z.output<typeof Difference>

/** All scores are values of the verdict's metric on the same samples. One is absent if it is unknown or undefined. */
const Scores = z.object({
  samples: count.optional(),
  baseline: z.number().optional(),
  /** The version that the campaign started from. */
  start: z.number().optional(),
  alone: z.number().optional(),
  federated: z.number().optional(),
  overAlone: Difference.optional(),
  overBaseline: Difference.optional(),
  /** For means: the seeds that have these scores. */
  seeds: count.optional(),
})
export type Scores = z.output<typeof Scores>

const NodeScores = Scores.extend({
  name: z.string().max(253),
  /** Why the node has no score alone. It is then not part of the overall scores. */
  skipped: z.enum(['NeverTrained', 'NoSamples', 'Failed']).optional(),
  /** If the other scores are on the test set: those on the node's held-out samples. Empty if it has too few. */
  own: Scores.optional(),
  /** The node was chosen for having the campaign's worst score, so it would bias the overall scores and is not in them. */
  isWorst: z.boolean().optional(),
})
export type NodeScores = z.output<typeof NodeScores>

/** The means of a campaign that was repeated with several seeds. Their intervals also cover the seed. */
const Seeds = z.object({
  count,
  /** Further seeds, which gave no comparable result. */
  failed: count,
  overall: Scores,
  own: Scores.optional(),
  nodes: z.array(NodeScores).max(MAX_NODES_ALONE),
  /** The standard deviations of the overall scores between the seeds. */
  spread: Scores.pick({ alone: true, federated: true }),
})
export type Seeds = z.output<typeof Seeds>

/** For a rare class such as "fault": `cases` real faults, `alarms` predicted faults, `found` correct predictions. */
const Alarms = z.object({ name: z.string(), cases: count, alarms: count, found: count })
export type Alarms = z.output<typeof Alarms>

export const FederationVerdict = z.object({
  formatVersion: z.literal(1),
  /** See ShownVerdict. */
  isStorable: z.literal(true),
  metric: z.string().max(63),
  /** Absent for a container trainer's metric that declares no direction. */
  better: z.enum(['Higher', 'Lower']).optional(),
  /** HeldOut: each node's own held-out samples. Nodes: those that a trainer or an Evaluation task chose. */
  scoredOn: z.enum(['TestSet', 'HeldOut', 'Nodes', 'Evaluators']),
  /** What the evaluators have decided. `gate` is the outcome of evaluators.mustImprove in a completed campaign. */
  evaluators: z
    .object({
      choseRound: z.boolean().optional(),
      gate: z.enum(['Approved', 'NotImproved', 'NotCompared']).optional(),
      isPartial: z.boolean().optional(),
    })
    .optional(),
  /** MostFrequentClass, NoChange, Mean, or Chance for anomaly scores. */
  baselineType: z.string().max(63).optional(),
  /** With `personalization`, the federated score is that of each node's personal model. */
  isPersonal: z.boolean().optional(),
  /** The metric is an autoencoder's reconstruction error. */
  isReconstruction: z.boolean().optional(),
  /** Collectors added samples during the campaign, and the nodes alone had them from their first round. */
  hasGrown: z.boolean().optional(),
  /** Set if the scores use sample weights. Rough: averaging the weights of held-out samples has changed them much. */
  weights: z.enum(['Used', 'Rough']).optional(),
  /** Nodes that sent no statistics to the campaign. Its baseline leaves them out, and so do some metrics. */
  withheldNodes: count.optional(),
  /** The standard deviation of the noise that a guarantee has added to the federated score. */
  metricError: z.number().optional(),
  /** The federated score is a mean over the groups that a guarantee protects, and not over samples. */
  isPerGroup: z.boolean().optional(),
  /** The nodes behind a result that the campaign itself measured, unless they are all. */
  coverage: Coverage,
  overall: Scores,
  /** The scores on the nodes' held-out samples. Set only if there is a test set, whose scores are then in `overall`. */
  own: Scores.optional(),
  /** Set if a class is rare among the campaign's held-out samples. */
  alarms: Alarms.optional(),
  /** The share of each node's samples that a completed campaign never trained on. */
  heldOut: z.object({ share: z.number(), isNewest: z.boolean(), canRefit: z.boolean() }).optional(),
  nodes: z.array(NodeScores).max(MAX_NODES_ALONE),
  /** Further nodes of the campaign, which did not train alone. */
  omittedNodes: count.optional(),
  /** What to try for a node that is hurt: one of the types of personalization, or more of the one in use. */
  remedy: z.enum(['Ditto', 'LocalParameters']).optional(),
  seeds: Seeds.optional(),
  explanation: Explanation.optional(),
  /** Why there is no verdict on federating. `nodes` is then empty, or has only skipped nodes. */
  notCompared: z
    .enum([
      'Cluster',
      'Unfinished',
      'Interrupted',
      'Skipped',
      'OneNode',
      'NoTraining',
      'ContainerTrainer',
      'NoSamples',
      'Personal',
      'Private',
      'Failed',
    ])
    .optional(),
})
export type FederationVerdict = z.output<typeof FederationVerdict>
export type NotCompared = NonNullable<FederationVerdict['notCompared']>

/**
 * Under `privacy`, scores on the nodes' own samples are not storable: only the terminal may show them. Records, reports
 * and exports take a FederationVerdict, whose type and schema both reject such scores.
 */
export type ShownVerdict = Omit<FederationVerdict, 'isStorable'> & { isStorable: boolean }
