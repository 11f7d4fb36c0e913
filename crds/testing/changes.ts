// Valid and invalid updates of a stored object. Both the API server tests and the offline tests use them.
import { INVALID_PRIVACY_CHANGES, VALID_PRIVACY_CHANGES } from './invalid-privacy.ts'
import { treeRound } from './invalid-trees.ts'
import {
  containerRound,
  evaluationRound,
  minimalModel,
  minimalRound,
  statisticsRound,
  type Manifest,
} from './manifests.ts'

export interface Change {
  name: string
  stored: Manifest
  /** Merged into the spec, as `kubectl patch --type=merge` does. */
  change: Record<string, unknown>
}

const roundChange = (field: string, value: unknown): Change & { says: string } => ({
  name: `${field} of a FederatedRound`,
  stored: minimalRound({}, 'immutable'),
  change: { [field]: value },
  says: `${field} cannot be changed: create another FederatedRound`,
})

const hierarchyChange = (field: string, hierarchy: unknown): Change & { says: string } => ({
  name: `hierarchy.${field} of a FederatedRound`,
  stored: minimalRound({ hierarchy: { type: 'Zones' } }, 'immutable-tree'),
  change: { hierarchy },
  says: `hierarchy.${field} cannot be changed`,
})

const AGE = { name: 'age', binEdges: [0, 50] }
const WARD = { name: 'ward', categories: ['a', 'b'] }
const LISTS = {
  columns: [AGE, WARD],
  groupBy: { column: 'sex', categories: ['f', 'm'] },
  quantiles: [0.25, 0.5],
}

const reordering = (list: string, statistics: object): Change & { says: string } => ({
  name: `the order of the ${list} of a Statistics task`,
  stored: statisticsRound({ task: { type: 'Statistics', statistics: LISTS } }, `ordered-${list}`),
  change: { task: { statistics } },
  says: 'task cannot be changed: create another FederatedRound',
})

const METRICS = [
  { name: 'top-1 (%)', reportAs: 'accuracy', scale: 0.01 },
  { name: 'mAP@0.5', better: 'Higher', scale: 100 },
]

const trainerChange = (
  name: string,
  trainer: unknown,
  stored = containerRound({}, { metrics: METRICS }),
) => ({
  name,
  stored,
  change: { trainer },
  says: 'trainer cannot be changed: create another FederatedRound',
})

const namedInput = (name: string, columns = ['a', 'b']) => ({
  name,
  columns: columns.map((name) => ({ name })),
})

export const INVALID_CHANGES: (Change & { says: string })[] = [
  ...INVALID_PRIVACY_CHANGES,
  reordering('columns', { columns: [WARD, AGE] }),
  reordering('edges', { columns: [{ ...AGE, binEdges: [50, 0] }, WARD] }),
  reordering('categories', { columns: [AGE, { ...WARD, categories: ['b', 'a'] }] }),
  reordering('groups', { groupBy: { categories: ['m', 'f'] } }),
  reordering('quantiles', { quantiles: [0.5, 0.25] }),
  roundChange('modelRef', { name: 'other' }),
  {
    name: 'the version that a FederatedRound evaluates',
    stored: evaluationRound({}, 'immutable-task'),
    change: { task: { evaluation: { version: 2 } } },
    says: 'task cannot be changed: create another FederatedRound',
  },
  trainerChange("a trainer's image", { container: { image: 'other' } }),
  trainerChange("a trainer's config", { container: { config: { depth: '2' } } }),
  trainerChange("the order of a trainer's metrics", { container: { metrics: METRICS.toReversed() } }),
  trainerChange(
    'the built-in engine',
    containerRound().spec['trainer'],
    minimalRound({ trainer: {} }, 'builtin'),
  ),
  trainerChange('the depth of trees', { trees: { depth: 5 } }, treeRound({}, {}, 'fixed-trees')),
  trainerChange('the masks of trees', { trees: { histograms: 'Plain' } }, treeRound({}, {}, 'fixed-trees')),
  trainerChange('the engine of trees', null, treeRound()),
  trainerChange('the engine, to trees', { type: 'Trees' }, minimalRound({ trainer: {} }, 'builtin')),
  trainerChange(
    'the learning rate of trees that had no settings',
    { trees: { learningRate: 0.1 } },
    treeRound({}, undefined, 'default-trees'),
  ),
  roundChange('trainer', {}),
  roundChange('task', {}),
  roundChange('privacy', { secureAggregation: {} }),
  roundChange('aggregation', { maxSamples: 100 }),
  roundChange('dataset', 'other'),
  roundChange('training', { epochs: 7 }),
  roundChange('evaluation', { split: 'Random' }),
  roundChange('lateUpdates', 'Carry'),
  roundChange('personalization', { type: 'Ditto', ditto: { lambda: 1 } }),
  hierarchyChange('type', { type: 'Flat', zones: null }),
  hierarchyChange('zones.nodeLabel', { zones: { nodeLabel: 'site' } }),
  {
    name: 'inputs of an EdgeModel',
    stored: minimalModel({ inputs: [{ columns: [{ name: 'a' }, { name: 'b' }] }] }, 'immutable-inputs'),
    change: { inputs: [{ columns: [{ name: 'b' }, { name: 'a' }] }] },
    says: 'inputs cannot be changed: create another EdgeModel',
  },
  {
    name: 'the order of named inputs',
    stored: minimalModel({ inputs: [namedInput('x'), namedInput('y')] }, 'immutable-input-order'),
    change: { inputs: [namedInput('y'), namedInput('x')] },
    says: 'inputs cannot be changed: create another EdgeModel',
  },
  {
    name: 'the order of the columns of a second input',
    stored: minimalModel({ inputs: [namedInput('x'), namedInput('y')] }, 'immutable-second-input'),
    change: { inputs: [namedInput('x'), namedInput('y', ['b', 'a'])] },
    says: 'inputs cannot be changed: create another EdgeModel',
  },
  {
    name: 'the scale of an input of an EdgeModel',
    stored: minimalModel({ inputs: [{ columns: [{ name: 'a' }] }] }, 'immutable-scale'),
    change: { inputs: [{ columns: [{ name: 'a', scale: { type: 'Fixed', fixed: { width: 2 } } }] }] },
    says: 'inputs cannot be changed: create another EdgeModel',
  },
  {
    name: 'the order of categories',
    stored: minimalModel(
      { inputs: [{ columns: [{ name: 'a', categories: ['N', 'E'] }] }] },
      'immutable-categories',
    ),
    change: { inputs: [{ columns: [{ name: 'a', categories: ['E', 'N'] }] }] },
    says: 'inputs cannot be changed: create another EdgeModel',
  },
  {
    name: 'outputs of an EdgeModel',
    stored: minimalModel({ outputs: [{ classes: ['free', 'jammed'] }] }, 'immutable-outputs'),
    change: { outputs: [{ classes: ['jammed', 'free'] }] },
    says: 'outputs cannot be changed: create another EdgeModel',
  },
  {
    name: 'an output that gains a field',
    stored: minimalModel({ outputs: [{ column: 'label' }] }, 'immutable-output-field'),
    change: { outputs: [{ column: 'label', holds: 'Logits' }] },
    says: 'outputs cannot be changed: create another EdgeModel',
  },
  {
    name: 'an EdgeModel that gains inputs',
    stored: minimalModel({}, 'immutable-no-inputs'),
    change: { inputs: [namedInput('x')] },
    says: 'inputs cannot be changed: create another EdgeModel',
  },
]

const zones = { minUpdates: '20%', deadlineSeconds: 7, controller: { whenLost: 'UseHub', port: 8444 } }

const WIDE_INPUTS = Array.from({ length: 16 }, (_, input) =>
  namedInput(
    `input${input}`,
    Array.from({ length: 256 }, (_, column) => `c${input}_${column}`),
  ),
)

export const VALID_CHANGES: Change[] = [
  {
    name: 'the time that a round waits for an offline node',
    stored: minimalRound({}, 'offline-seconds'),
    change: { completion: { offlineSeconds: 60 } },
  },
  {
    name: 'the number of trees',
    stored: treeRound({}, { learningRate: 1 }, 'more-trees'),
    change: { rounds: 9 },
  },
  {
    name: 'the history limit of an EdgeModel with the most inputs and columns',
    stored: minimalModel({ inputs: WIDE_INPUTS }, 'widest-inputs'),
    change: { revisionHistoryLimit: 7 },
  },
  ...VALID_PRIVACY_CHANGES,
  {
    name: 'the source of an EdgeModel',
    stored: minimalModel({}, 'next-source'),
    change: { source: { storageUri: 'edgemodel://staging/traffic:4', revision: 1, force: true } },
  },
  {
    name: 'an EdgeModel without its source',
    stored: minimalModel({}, 'no-source'),
    change: { source: null, promotion: { allowedNamespaces: ['production'] } },
  },
  ...['accuracy', 'mAP@0.5', 'macroF1'].map((metric, index) => ({
    name: `until with the metric ${metric} of a container trainer`,
    stored: containerRound(
      { training: { epochs: 2 }, evaluation: { metrics: ['macroF1'] } },
      { metrics: METRICS, supplementalGroups: [44], resources: { limits: { 'nvidia.com/gpu': 1 } } },
      `trainer-until-${index}`,
    ),
    change: { until: { metric, patience: 2 }, publish: 'BestRound' },
  })),
  {
    name: 'suspend of an evaluation by a container trainer',
    stored: containerRound({ task: { type: 'Evaluation' }, rounds: undefined }, {}, 'trainer-evaluation'),
    change: { suspend: true },
  },
  {
    name: 'patience and publish',
    stored: minimalRound({ evaluation: { metrics: ['auc'], split: 'Stratified' } }, 'mutable-best'),
    change: { until: { metric: 'macroF1', patience: 3 }, publish: 'BestRound' },
  },
  {
    name: 'until with any metric for a loss of type Model',
    stored: minimalRound({ training: { loss: { type: 'Model' } } }, 'mutable-own-loss'),
    change: { until: { metric: 'dice', atLeast: 0.9, patience: 3 } },
  },
  ...[
    evaluationRound(),
    evaluationRound({ training: { loss: { type: 'Huber' }, batchSize: 8 } }, 'evaluation-loss'),
    statisticsRound(),
  ].map((stored) => ({ name: `suspend of ${stored.metadata.name}`, stored, change: { suspend: true } })),
  {
    name: 'zone quorum, deadline and controller settings',
    stored: minimalRound({ hierarchy: { type: 'Zones' } }, 'mutable-tree'),
    change: { hierarchy: { zones } },
  },
  {
    name: 'rounds, suspend and until',
    stored: minimalRound({}, 'mutable'),
    change: { rounds: 9, suspend: true, until: { metric: 'loss', atMost: 0.1 } },
  },
]
