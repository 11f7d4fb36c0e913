// spec.trainer.trees of a FederatedRound, and the rules for the fields that mean nothing for trees.
import * as z from 'zod'
import { BOUNDS } from '#federation/privacy/settings.ts'
import { MAX_TREE_ROUNDS, TREE_FIELDS, TREE_LOSSES } from '#federation/trees/settings.ts'
import { celList, type Rule, rule, validations } from '../common/rules.ts'
import { AND_PER_ROUND, QUORUM_LIMIT } from './completion.ts'
import { IS_DEFAULT } from './training.ts'

/** In a group of two, each member could subtract its own histograms from the sum. */
const MIN_MEMBERS = 3

export const Trees = z
  .object({
    ...TREE_FIELDS,
    histograms: z
      .enum(['Masked', 'Plain'])
      .default('Masked')
      .describe(
        "How nodes send their histograms, which are the per-bin sums that trees are grown from. Masked: the hub sees only the total of each group of nodes. Plain: the hub and edge controllers see each node's histograms, and can rebuild many of the node's rows to the precision of the bins. A campaign with zones, or with only two nodes, needs Plain.",
      ),
    minMembers: BOUNDS.minMembers
      .default(MIN_MEMBERS)
      .describe('Minimum number of nodes that mask their histograms together. A group has at most 32 nodes.'),
  })
  .meta(
    validations(
      rule(
        `self.histograms == 'Masked' || self.minMembers == ${MIN_MEMBERS}`,
        'plain histograms have no groups: remove minMembers',
        { fieldPath: '.minMembers' },
      ),
    ),
  )
  .describe(
    'Settings for type Trees. Each round adds one tree. With three or more classes, it adds one tree per class.',
  )
export type Trees = z.output<typeof Trees>

const NO_TREES = "!(has(self.trainer) && self.trainer.type == 'Trees')"
const IS_PLAIN = "(has(self.trainer.trees) && self.trainer.trees.histograms == 'Plain')"

const inTraining = (holds: string): string => `!has(self.training) || (${holds})`

/** The API server fills in defaults before it runs rules, so a field with a default may only keep that value. */
const UNUSED: readonly (readonly [field: string, isUnset: string, remedy?: string])[] = [
  ['training.optimizer', inTraining(IS_DEFAULT.optimizer), '; trainer.trees has the learningRate'],
  [
    'training.schedule',
    inTraining("self.training.schedule.type == 'Constant' && self.training.schedule.warmupRounds == 0"),
  ],
  ['training.epochs', inTraining(IS_DEFAULT.epochs)],
  ['training.batchSize', inTraining(IS_DEFAULT.batchSize)],
  ['training.threads', inTraining('self.training.threads == 1')],
  ...[
    'augmentation',
    'gradientClipping',
    'output',
    'frozenParameters',
    'adapters',
    'memoryLimit',
    'device',
  ].map((field) => [`training.${field}`, inTraining(`!has(self.training.${field})`)] as const),
  ['privacy', '!has(self.privacy)', '; trainer.trees.histograms masks what nodes send'],
  ['personalization', '!has(self.personalization)'],
  ['aggregation.strategy', "self.aggregation.strategy.type == 'FedAvg'", '; histograms are added exactly'],
  ['aggregation.clipping', '!has(self.aggregation.clipping)'],
  ['aggregation.maxSamples', '!has(self.aggregation.maxSamples)'],
  ['transfer.upload', "self.transfer.upload.codec.type == 'Float32'", '; histograms are sent exactly'],
  ['transfer.download', "self.transfer.download.type == 'Full'"],
  ['lateUpdates', "self.lateUpdates == 'Drop'", '; histograms fit only the trees of their own round'],
  [
    'participants.selection',
    "!has(self.participants.selection) || self.participants.selection.type != 'Utility'",
    '; nodes report no training loss for Utility',
  ],
]

const forTrees = (field: string, holds: string, message: string): Rule =>
  rule(`${NO_TREES} || (${holds})`, message, { fieldPath: `.${field}` })

export const treeRules: Rule[] = [
  forTrees(
    'trainer',
    "!has(self.task) || self.task.type == 'Training'",
    'trainer.type Trees only trains: remove trainer, because the built-in engine evaluates trees too',
  ),
  forTrees(
    'rounds',
    `!has(self.rounds) || self.rounds <= ${MAX_TREE_ROUNDS}`,
    `a campaign grows at most ${MAX_TREE_ROUNDS} trees: lower rounds, and raise trainer.trees.learningRate`,
  ),
  forTrees(
    'training.loss.type',
    inTraining(`!has(self.training.loss) || self.training.loss.type in ${celList(TREE_LOSSES)}`),
    `trees need one of the losses ${TREE_LOSSES.join(', ')}`,
  ),
  ...UNUSED.map(([field, isUnset, remedy = '']) =>
    forTrees(field, isUnset, `trees do not use ${field}: remove it${remedy}`),
  ),
  forTrees(
    'hierarchy.type',
    `${IS_PLAIN} || self.hierarchy.type != 'Zones'`,
    'edge controllers do not sum masked histograms: use hierarchy.type Flat, or set trainer.trees.histograms to Plain',
  ),
  forTrees(
    'completion.minUpdates',
    `${IS_PLAIN} || ${QUORUM_LIMIT} >= (has(self.trainer.trees) ? self.trainer.trees.minMembers : ${MIN_MEMBERS})`,
    `masked histograms need a group in every round: set completion.minUpdates to at least trainer.trees.minMembers (default ${MIN_MEMBERS})${AND_PER_ROUND}; with two nodes, set trainer.trees.histograms to Plain`,
  ),
]
