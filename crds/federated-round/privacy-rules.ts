// The combinations that would break a protection, or that it would silently ignore. privacy-conflicts.ts in the
// operator has those that depend on the EdgeModel or a DeviceProfile.
import { MEAN_METRICS } from '#federation/metrics/settings.ts'
import { celList, rule, type Rule } from '../common/rules.ts'
import { acceptsSums, strategyType } from './aggregation.ts'
import { IS_BUILTIN, USES_CONTAINER } from './trainer.ts'
import { AND_PER_ROUND, QUORUM_LIMIT } from './completion.ts'

/** The field to report, the CEL expression that must hold, the message, and the CEL expression of the value. */
type Requirement = readonly [field: string, holds: string, message: string, value?: string]

function requireUnless(exempt: string, requirements: readonly Requirement[]): Rule[] {
  return requirements.map(([field, holds, message, value]) =>
    rule(`${exempt} || (${holds})`, message, {
      fieldPath: `.${field}`,
      ...(value !== undefined && { value }),
    }),
  )
}

const guarantee = 'self.privacy.guarantee'
const masking = 'self.privacy.secureAggregation'
const NO_GUARANTEE = `!has(self.privacy) || !has(${guarantee})`
const HAS_RATE = `(has(${guarantee}) && has(${guarantee}.rows) && has(${guarantee}.rows.samplingRate))`
const codec = 'self.transfer.upload.codec.type'
const MEANS = celList(MEAN_METRICS)

const needsMean = (subject: string): Requirement => [
  'aggregation.strategy.type',
  acceptsSums.cel,
  `${subject} needs a strategy that averages the updates: use ${acceptsSums.types}`,
  strategyType,
]

const untilMetric = (self: string): string => `(has(${self}.until) ? ${self}.until.metric : 'loss')`

const ANY_PRIVACY: readonly Requirement[] = [
  [
    'participants.selection.type',
    "!has(self.participants.selection) || self.participants.selection.type != 'Utility'",
    'Utility ranks nodes by their samples and loss, which privacy withholds: use Random',
  ],
  [
    'training.classWeights',
    "!has(self.training) || !has(self.training.classWeights) || self.training.classWeights == 'Equal'",
    "class weights need each node's class counts, which privacy withholds: remove training.classWeights",
    'self.training.classWeights',
  ],
  ['survey.minSamples', 'self.survey.minSamples == 20', 'no survey runs with privacy: remove survey'],
  [
    'until.metric',
    `${USES_CONTAINER} || !has(self.until) || self.until.metric in ${MEANS}`,
    `this metric needs statistics that privacy withholds: use ${MEAN_METRICS.join(', ')}`,
    'self.until.metric',
  ],
  [
    'evaluation.metrics',
    `!has(self.evaluation.metrics) || (!${USES_CONTAINER} && self.evaluation.metrics.all(m, m in ${MEANS}))`,
    `these metrics need statistics that privacy withholds: remove evaluation.metrics; ${MEAN_METRICS.join(', ')} and a trainer's declared metrics need none`,
  ],
]

const ANY_GUARANTEE: readonly Requirement[] = [
  [
    'rounds',
    `!has(self.rounds) || self.rounds <= ${guarantee}.maxRounds`,
    'rounds exceeds privacy.guarantee.maxRounds, for which the noise is calibrated: lower it, or create a campaign with a higher maxRounds',
  ],
  [
    'until.metric',
    `!has(self.until) || self.until.metric == 'accuracy' || has(${guarantee}.maxMetric)`,
    'noise can hide only a bounded metric: set privacy.guarantee.maxMetric, or use accuracy',
    'self.until.metric',
  ],
  [
    'privacy.guarantee.maxMetric',
    `!has(self.until) || self.until.metric != 'accuracy' || !has(${guarantee}.maxMetric)`,
    'until.metric is accuracy, which is already bounded by 1: remove maxMetric',
  ],
  [
    'until.metric',
    `!has(${guarantee}.maxMetric) || ${untilMetric('self')} == ${untilMetric('oldSelf')}`,
    'a guarantee releases the same metric in all rounds (until.metric, or else loss): keep it, or create another FederatedRound',
  ],
  [
    'evaluation.metrics',
    `!has(self.evaluation.metrics) || self.evaluation.metrics.all(m, m == (has(${guarantee}.maxMetric) ? ${untilMetric('self')} : 'accuracy'))`,
    'a guarantee releases one metric (accuracy; with maxMetric, until.metric or else loss): remove evaluation.metrics',
  ],
]

const NODES: readonly Requirement[] = [
  [
    'aggregation.clipping',
    'has(self.aggregation.clipping)',
    'guarantee type Nodes needs bounded updates: set aggregation.clipping, such as { type: Adaptive }',
  ],
  needsMean('guarantee type Nodes'),
  [
    'aggregation.maxSamples',
    '!has(self.aggregation.maxSamples)',
    'with guarantee type Nodes all updates weigh the same: remove aggregation.maxSamples',
  ],
  [
    'lateUpdates',
    "self.lateUpdates == 'Drop'",
    'with guarantee type Nodes a node may count only once in a merge: use lateUpdates Drop',
    'self.lateUpdates',
  ],
  [
    'participants.overProvision',
    '!has(self.participants.overProvision)',
    "with guarantee type Nodes one node's speed must not displace the update of another: remove participants.overProvision",
  ],
  [
    'completion.offlineSeconds',
    '!has(self.completion.offlineSeconds)',
    "with guarantee type Nodes one node's update must not end the wait for another: remove completion.offlineSeconds",
  ],
  [
    'transfer.upload.codec.type',
    `${codec} in ['Float32', 'Float16']`,
    'guarantee type Nodes does not cover the size of a compressed update, which is shown per node: use Float32 or Float16',
    codec,
  ],
]

const ROWS: readonly Requirement[] = [
  [
    'trainer',
    IS_BUILTIN,
    'guarantee type Rows needs the DP-SGD of the built-in engine: remove trainer, or use type Nodes or secureAggregation',
  ],
  [
    'aggregation.strategy.type',
    `${strategyType} != 'QFedAvg'`,
    "QFedAvg needs each node's training loss, which guarantee type Rows withholds: use another strategy",
  ],
  [
    'personalization.type',
    "!has(self.personalization) || self.personalization.type != 'Ditto'",
    'Ditto reports the metrics of a model trained without noise, which guarantee type Rows does not cover: use LocalParameters',
  ],
  [
    'evaluation.split',
    // A finished campaign with minRows may have Tail, and must be restorable.
    `!has(self.evaluation.split) || self.evaluation.split == 'Random' || (!${HAS_RATE} && self.evaluation.split == 'Tail')`,
    'with this split, one row can decide whether others are held out, which rows.samplingRate does not cover: use Random; with rows.groupBy it keeps groups whole',
    'self.evaluation.split',
  ],
  [
    'aggregation.maxSamples',
    `!${HAS_RATE} || !has(self.aggregation.maxSamples)`,
    'with rows.samplingRate all updates weigh the same: remove aggregation.maxSamples',
  ],
  [
    'training.device',
    "!has(self.training) || !has(self.training.device) || self.training.device == 'CPU'",
    'guarantee type Rows trains only on the CPU: remove training.device',
    'self.training.device',
  ],
]

/** A masked weight has 26 bits, and that of a small node must keep some of them. */
const MAX_MASKED_SAMPLES = 1_000_000

const SECURE_AGGREGATION: readonly Requirement[] = [
  needsMean('secureAggregation'),
  [
    'hierarchy.type',
    "self.hierarchy.type != 'Zones'",
    'edge controllers do not sum masked updates: with secureAggregation, use hierarchy.type Flat',
  ],
  [
    'lateUpdates',
    "self.lateUpdates == 'Drop'",
    'masks cancel only within one round: with secureAggregation, use lateUpdates Drop',
    'self.lateUpdates',
  ],
  [
    'transfer.upload.codec.type',
    `${codec} == 'Float32'`,
    'masked updates cannot be compressed: with secureAggregation, use Float32',
    codec,
  ],
  [
    'aggregation.clipping.type',
    "!has(self.aggregation.clipping) || self.aggregation.clipping.type != 'Adaptive'",
    'Adaptive needs the norm of each update, which secureAggregation hides: use type Fixed',
  ],
  [
    'completion.minUpdates',
    `${QUORUM_LIMIT} >= ${masking}.minMembers`,
    `completion.minUpdates must be at least privacy.secureAggregation.minMembers (default 5), or a round could start without enough nodes for a group${AND_PER_ROUND}`,
  ],
  [
    'aggregation.maxSamples',
    `has(self.aggregation.maxSamples) || has(${guarantee})`,
    'secureAggregation encodes weights as a share of aggregation.maxSamples: set it to the samples of your largest node, or use guarantee type Nodes',
  ],
  [
    'aggregation.maxSamples',
    `!has(self.aggregation.maxSamples) || self.aggregation.maxSamples <= ${MAX_MASKED_SAMPLES}`,
    `with secureAggregation, small weights would be rounded away: use a maxSamples of at most ${MAX_MASKED_SAMPLES}`,
  ],
  [
    'privacy.secureAggregation.maxChange',
    `!has(self.aggregation.clipping) || ${masking}.maxChange == 1.0`,
    'aggregation.clipping already bounds each change: remove maxChange',
  ],
]

export const privacyRules: Rule[] = [
  ...requireUnless('!has(self.aggregation.clipping)', [needsMean('aggregation.clipping')]),
  ...requireUnless('!has(self.aggregation.maxSamples)', [needsMean('aggregation.maxSamples')]),
  ...requireUnless('!has(self.privacy)', ANY_PRIVACY),
  ...requireUnless(NO_GUARANTEE, ANY_GUARANTEE),
  ...requireUnless(`${NO_GUARANTEE} || ${guarantee}.type != 'Nodes'`, NODES),
  ...requireUnless(`${NO_GUARANTEE} || ${guarantee}.type != 'Rows'`, ROWS),
  ...requireUnless(`!has(self.privacy) || !has(${masking})`, SECURE_AGGREGATION),
]
