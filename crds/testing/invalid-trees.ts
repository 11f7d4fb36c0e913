// Campaigns that grow trees and have one mistake each, and valid ones beside them.
import { evaluationRound, minimalRound, type InvalidManifest, type Manifest } from './manifests.ts'

type Fields = Record<string, unknown>

export const treeRound = (spec: Fields = {}, trees?: Fields, name = 'trees'): Manifest =>
  minimalRound(
    { trainer: { type: 'Trees', ...(trees && { trees }) }, completion: { minUpdates: 3 }, ...spec },
    name,
  )

const PLAIN = { histograms: 'Plain' }
const loss = { type: 'SoftmaxCrossEntropy' }

export const TREE_ROUNDS: Manifest[] = [
  treeRound(),
  treeRound({ completion: { minUpdates: 2 }, hierarchy: { type: 'Zones' } }, PLAIN, 'plain-trees'),
  treeRound(
    { rounds: 2000, completion: { minUpdates: 5 }, training: { loss, classWeights: 'Balanced', seed: 7 } },
    { depth: 8, learningRate: 1, bins: 256, minLeafRows: 2, l2: 0.5, minMembers: 5 },
    'tuned-trees',
  ),
]

const unusedInTraining: Fields[] = [
  { optimizer: { type: 'Adam' } },
  { optimizer: { learningRate: 0.1 } },
  { optimizer: { type: 'SGD', sgd: { momentum: 0.9 } } },
  { schedule: { warmupRounds: 1 } },
  { epochs: 2 },
  { batchSize: 64 },
  { threads: 2 },
  { augmentation: {} },
  { gradientClipping: { type: 'Norm', maximum: 1 } },
  { output: 'logits' },
  { frozenParameters: ['body.*'] },
  { adapters: { type: 'LoRA' } },
  { memoryLimit: '1Gi' },
  { device: 'GPU' },
]

const unused: [path: string, spec: Fields][] = [
  ...unusedInTraining.map((fields): [string, Fields] => [
    `training.${Object.keys(fields).join()}`,
    { training: { loss, ...fields } },
  ]),
  ['privacy', { privacy: { secureAggregation: { minMembers: 3 } } }],
  ['personalization', { personalization: { type: 'Ditto', ditto: { lambda: 1 } } }],
  ['aggregation.strategy', { aggregation: { strategy: { type: 'Scaffold' } } }],
  ['aggregation.clipping', { aggregation: { clipping: { type: 'Adaptive' } } }],
  ['aggregation.maxSamples', { aggregation: { maxSamples: 100 } }],
  ['transfer.upload', { transfer: { upload: { codec: { type: 'Float16' } } } }],
  ['transfer.download', { transfer: { download: { type: 'Int8' } } }],
  ['lateUpdates', { lateUpdates: 'Carry' }],
  [
    'participants.selection',
    { participants: { profiles: ['gateway'], perRound: 3, selection: { type: 'Utility' } } },
  ],
]

const outOfRange = [
  ['depth', 0],
  ['depth', 9],
  ['learningRate', 0],
  ['bins', 1],
  ['bins', 257],
  ['minLeafRows', 1],
  ['l2', 0],
  ['minMembers', 2],
] as const

export const trees: InvalidManifest[] = [
  ...unused.map(([path, spec]) => ({
    name: `trees with ${JSON.stringify(spec)}`,
    manifest: treeRound(spec),
    says: [`spec.${path}`, `trees do not use ${path}: remove it`],
  })),
  ...outOfRange.map(([field, value]) => ({
    name: `trees whose ${field} is ${value}`,
    manifest: treeRound({}, { [field]: value }),
    says: [`spec.trainer.trees.${field}`, `Invalid value: ${value}`],
  })),
  {
    name: 'settings of trees without trainer type Trees',
    manifest: minimalRound({ trainer: { trees: { depth: 3 } } }),
    says: ['spec.trainer.trees', 'requires type Trees'],
  },
  {
    name: 'trees with a loss that they do not support',
    manifest: treeRound({ training: { loss: { type: 'Huber' } } }),
    says: ['spec.training.loss.type', 'trees need one of the losses'],
  },
  {
    name: 'an Evaluation task with trainer type Trees',
    manifest: evaluationRound({ trainer: { type: 'Trees' }, completion: { minUpdates: 3 } }),
    says: ['spec.trainer', 'Trees only trains'],
  },
  {
    name: 'too many trees',
    manifest: treeRound({ rounds: 2001 }),
    says: ['spec.rounds', 'at most 2000 trees'],
  },
  {
    name: 'groups for plain histograms',
    manifest: treeRound({}, { ...PLAIN, minMembers: 4 }),
    says: ['spec.trainer.trees.minMembers', 'plain histograms have no groups'],
  },
  {
    name: 'masked histograms in zones',
    manifest: treeRound({ hierarchy: { type: 'Zones' } }),
    says: ['spec.hierarchy.type', 'set trainer.trees.histograms to Plain'],
  },
  ...[
    treeRound({ completion: undefined, participants: { profiles: ['gateway'], perRound: 2 } }),
    treeRound({ completion: { minUpdates: 2 } }),
    treeRound({}, { minMembers: 4 }),
  ].map((manifest, index) => ({
    name: `masked histograms with a quorum below a group (case ${index})`,
    manifest,
    says: ['spec.completion.minUpdates', 'need a group in every round'],
  })),
]
