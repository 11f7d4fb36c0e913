// FederatedRounds with clipping or privacy: valid ones, and each combination that is rejected.
import {
  containerRound,
  evaluationRound,
  minimalRound,
  statisticsRound,
  type InvalidManifest,
  type Manifest,
} from './manifests.ts'

type Spec = Record<string, unknown>

const claim = { epsilon: 8, delta: 0.000001, maxRounds: 20 }
const adaptive = { clipping: { type: 'Adaptive' } }
const fixed = { clipping: { type: 'Fixed', fixed: { maximumNorm: 0.5 } } }
const loss = { type: 'SoftmaxCrossEntropy' }
const rows = { type: 'Rows', rows: { maximumNorm: 1, samplingRate: 0.016 } }
const guarantee = (fields: Spec = {}): Spec => ({
  privacy: { guarantee: { type: 'Nodes', ...claim, ...fields } },
})
const participants = (fields: Spec): Spec => ({
  participants: { profiles: ['gateway'], perRound: 9, ...fields },
})

/** The fields to add to a campaign's spec. */
export const PROTECTIONS = {
  hostile: { aggregation: { ...adaptive, maxSamples: 10000 }, ...participants({ maxRefusals: 3 }) },
  Nodes: { aggregation: adaptive, ...guarantee() },
  Rows: { aggregation: adaptive, evaluation: { split: 'Random' }, ...guarantee(rows) },
  masked: {
    aggregation: { maxSamples: 10000 },
    completion: { minUpdates: 5 },
    privacy: { secureAggregation: { minMembers: 5, maxChange: 1 } },
  },
}
const { Nodes, Rows, masked } = PROTECTIONS

/** Only the schema accepts this, so that a finished campaign can be restored. */
export const WITH_MIN_ROWS = {
  aggregation: adaptive,
  ...guarantee({ type: 'Rows', rows: { maximumNorm: 1, minRows: 2000 } }),
}

const rate = (fields: Spec = {}) => ({ type: 'Rows', rows: { samplingRate: 0.15, ...fields } })
export const withSamplingRate = (fields: Spec = {}): Spec => ({
  evaluation: { split: 'Random' },
  ...guarantee(rate(fields)),
})
const sampled = withSamplingRate()

const withMasks = (fields?: Spec): Spec => ({
  completion: masked.completion,
  privacy: { guarantee: { type: 'Nodes', ...claim, ...fields }, secureAggregation: {} },
})

export const PROTECTED_ROUNDS: Manifest[] = [
  ...Object.entries(PROTECTIONS).map(([name, spec]) => minimalRound(spec, name.toLowerCase())),
  minimalRound({ aggregation: fixed, ...withMasks() }, 'masked-nodes'),
  minimalRound({ ...sampled, ...withMasks(rows) }, 'masked-rows'),
  minimalRound(WITH_MIN_ROWS, 'min-rows'),
  minimalRound({ ...masked, ...withMasks({ type: 'Rows', rows: { minRows: 2000 } }) }, 'masked-min-rows'),
  minimalRound(
    { ...Nodes, hierarchy: { type: 'Zones' }, evaluation: { metrics: ['accuracy'] } },
    'nodes-zones',
  ),
  minimalRound({ ...sampled, ...withMasks(rate({ groupBy: ['patient'] })) }, 'masked-groups'),
  minimalRound({ ...sampled, hierarchy: { type: 'Zones' } }, 'sampled-zones'),
  containerRound(Nodes, {}, 'nodes-trainer'),
  containerRound(masked, {}, 'masked-trainer'),
]

const median = { strategy: { type: 'Median' } }
const int8 = { transfer: { upload: { codec: { type: 'Int8' } } } }
const until = (metric: string): Spec => ({ until: { metric, patience: 2 } })
const training = (fields: Spec): Spec => ({ training: { loss, ...fields } })

/** By base: the fields that make it invalid, the field that the error names, and words of its message. */
const CASES: Record<string, readonly (readonly [Spec, string, string])[]> = {
  hostile: [
    [
      { aggregation: { ...median, ...adaptive } },
      'aggregation.strategy.type',
      '"Median": aggregation.clipping needs',
    ],
    [
      { aggregation: { ...median, maxSamples: 9 } },
      'aggregation.strategy.type',
      'aggregation.maxSamples needs',
    ],
    [{ aggregation: { clipping: { type: 'Fixed' } } }, 'aggregation.clipping.type', 'requires fixed'],
    [
      { aggregation: { clipping: { ...fixed.clipping, adaptive: {} } } },
      'aggregation.clipping.adaptive',
      'requires type Adaptive',
    ],
    [{ privacy: {} }, 'privacy', 'requires guarantee, secureAggregation or both'],
  ],
  Nodes: [
    [guarantee({ epsilon: 0 }), 'privacy.guarantee.epsilon', 'greater than 0'],
    [guarantee({ delta: 0.01 }), 'privacy.guarantee.delta', 'must be at most 0.001'],
    [guarantee({ rows: rows.rows }), 'privacy.guarantee.rows', 'requires type Rows'],
    [{ rounds: 21 }, 'rounds', 'exceeds privacy.guarantee.maxRounds'],
    [until('loss'), 'until.metric', '"loss": noise can hide only a bounded metric'],
    [
      { ...until('accuracy'), ...guarantee({ maxMetric: 5 }) },
      'privacy.guarantee.maxMetric',
      'already bounded',
    ],
    [{ evaluation: { metrics: ['accuracy', 'loss'] } }, 'evaluation.metrics', 'releases one metric'],
    [{ aggregation: {} }, 'aggregation.clipping', 'needs bounded updates'],
    [{ aggregation: { ...median, ...adaptive } }, 'aggregation.strategy.type', 'type Nodes needs a strategy'],
    [{ aggregation: { ...adaptive, maxSamples: 9 } }, 'aggregation.maxSamples', 'weigh the same'],
    [{ lateUpdates: 'Carry' }, 'lateUpdates', 'only once in a merge'],
    [participants({ overProvision: 1.5 }), 'participants.overProvision', 'must not displace'],
    [{ completion: { offlineSeconds: 60 } }, 'completion.offlineSeconds', 'must not end the wait'],
    [int8, 'transfer.upload.codec.type', 'size of a compressed update'],
    [participants({ selection: { type: 'Utility' } }), 'participants.selection.type', 'use Random'],
    [training({ classWeights: 'Balanced' }), 'training.classWeights', 'class counts'],
    [{ survey: { minSamples: 50 } }, 'survey.minSamples', 'no survey runs'],
  ],
  Rows: [
    [guarantee({ type: 'Rows' }), 'privacy.guarantee.type', 'requires rows'],
    [{ trainer: containerRound().spec['trainer'] }, 'trainer', 'DP-SGD of the built-in engine'],
    [
      { aggregation: { strategy: { type: 'QFedAvg', qFedAvg: { q: 1 } } } },
      'aggregation.strategy.type',
      'training loss',
    ],
    [{ personalization: { type: 'Ditto', ditto: { lambda: 1 } } }, 'personalization.type', 'without noise'],
    [training({ device: 'Auto' }), 'training.device', 'only on the CPU'],
  ],
  sampled: [
    [guarantee(rate({ minRows: 2000 })), 'privacy.guarantee.rows.minRows', 'remove it, and use samplingRate'],
    [guarantee({ type: 'Rows', rows: {} }), 'privacy.guarantee.rows', 'set samplingRate, such as 0.15'],
    [
      guarantee(rate({ samplingRate: 1.5 })),
      'privacy.guarantee.rows.samplingRate',
      'less than or equal to 1',
    ],
    [guarantee(rate({ samplingRate: 0.00001 })), 'privacy.guarantee.rows.samplingRate', 'at least 0.0001'],
    [guarantee(rate({ groupBy: [] })), 'privacy.guarantee.rows.groupBy', 'at least 1'],
    [
      guarantee({ type: 'Rows', rows: { minRows: 2000, groupBy: ['patient'] } }),
      'privacy.guarantee.rows.minRows',
      'remove it, and use samplingRate',
    ],
    [{ evaluation: { split: 'Tail' } }, 'evaluation.split', 'use Random'],
    [{ evaluation: { split: 'Groups' } }, 'evaluation.split', 'with rows.groupBy it keeps groups whole'],
    [{ evaluation: { split: 'Stratified' } }, 'evaluation.split', 'use Random'],
    [{ aggregation: { maxSamples: 9 } }, 'aggregation.maxSamples', 'weigh the same'],
  ],
  minRows: [[{ evaluation: { split: 'Stratified' } }, 'evaluation.split', 'use Random']],
  masked: [
    [
      { aggregation: { ...median, maxSamples: 9 } },
      'aggregation.strategy.type',
      'secureAggregation needs a strategy',
    ],
    [{ hierarchy: { type: 'Zones' } }, 'hierarchy.type', 'use hierarchy.type Flat'],
    [{ lateUpdates: 'Discount' }, 'lateUpdates', 'masks cancel only within one round'],
    [int8, 'transfer.upload.codec.type', 'cannot be compressed'],
    [{ aggregation: { ...adaptive, maxSamples: 9 } }, 'aggregation.clipping.type', 'use type Fixed'],
    [
      { completion: { minUpdates: 4 } },
      'completion.minUpdates',
      'at least privacy.secureAggregation.minMembers',
    ],
    [{ aggregation: {} }, 'aggregation.maxSamples', 'encodes weights'],
    [{ aggregation: { maxSamples: 1000001 } }, 'aggregation.maxSamples', 'rounded away'],
    [
      { privacy: { secureAggregation: { minMembers: 2 } } },
      'privacy.secureAggregation.minMembers',
      'greater than or equal to 3',
    ],
    [
      { aggregation: { ...fixed, maxSamples: 9 }, privacy: { secureAggregation: { maxChange: 2 } } },
      'privacy.secureAggregation.maxChange',
      'already bounds',
    ],
    [until('macroF1'), 'until.metric', '"macroF1": this metric needs statistics'],
    [{ evaluation: { metrics: ['auc'] } }, 'evaluation.metrics', 'need statistics'],
  ],
}

export const privacy: InvalidManifest[] = [
  ...Object.entries({ ...PROTECTIONS, sampled, minRows: WITH_MIN_ROWS }).flatMap(([base, spec]) =>
    (CASES[base] ?? []).map(([fields, field, words]) => ({
      name: `${base} with ${JSON.stringify(fields)}`,
      manifest: minimalRound({ ...spec, ...fields }),
      says: [`spec.${field}`, words],
    })),
  ),
  { name: 'privacy in a Statistics task', manifest: statisticsRound(Rows), says: ['does not use privacy'] },
  {
    name: 'defenses in an Evaluation task',
    manifest: evaluationRound(PROTECTIONS.hostile),
    says: ['aggregation.clipping', 'aggregation.maxSamples', 'participants.maxRefusals'].map(
      (field) => `does not use ${field}`,
    ),
  },
]

const bounded = { ...Nodes, ...guarantee({ maxMetric: 5 }) }

export const INVALID_PRIVACY_CHANGES = [
  { change: guarantee({ epsilon: 9 }), says: 'privacy cannot be changed' },
  { change: { privacy: null }, says: 'privacy cannot be changed' },
  { change: { rounds: 21 }, says: 'exceeds privacy.guarantee.maxRounds' },
  { change: until('meanSquaredError'), says: 'releases the same metric in all rounds' },
].map(({ change, says }) => ({
  name: `a guarantee by ${JSON.stringify(change)}`,
  stored: minimalRound({ ...bounded, training: { loss: { type: 'MeanSquaredError' } } }, 'guaranteed'),
  change,
  says,
}))

export const VALID_PRIVACY_CHANGES = [
  {
    name: 'rounds, until and maxRefusals under a guarantee',
    stored: minimalRound(bounded, 'guaranteed-mutable'),
    change: { rounds: 20, ...until('loss'), participants: { maxRefusals: 1 } },
  },
]
