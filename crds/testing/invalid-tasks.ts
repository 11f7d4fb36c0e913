// FederatedRounds whose fields do not fit their task, loss or metrics.
import { evaluationRound, minimalRound, statisticsRound, type InvalidManifest } from './manifests.ts'

const loss = { type: 'SoftmaxCrossEntropy' }
const ditto = { type: 'Ditto', ditto: { lambda: 1 } }

type Fields = [path: string, spec: Record<string, unknown>][]

const unusedByBoth: Fields = [
  ['rounds', { rounds: 1 }],
  ['until', { until: { metric: 'loss', atMost: 1 } }],
  ['personalization', { personalization: ditto }],
  ['publish', { publish: 'BestRound' }],
  ['lateUpdates', { lateUpdates: 'Carry' }],
  ['aggregation', { aggregation: { strategy: { type: 'Scaffold' } } }],
  ['hierarchy', { hierarchy: { type: 'Zones' } }],
  ['transfer.upload', { transfer: { upload: { codec: { type: 'Float16' } } } }],
  ['transfer.download', { transfer: { download: { type: 'Delta' } } }],
  ['evaluation.holdoutFraction', { evaluation: { holdoutFraction: 0.5 } }],
  ['evaluation.split', { evaluation: { split: 'Random' } }],
  ['evaluation.deadlineSeconds', { evaluation: { deadlineSeconds: 5 } }],
]

const unusedByEvaluation: Fields = Object.entries({
  optimizer: { learningRate: 0.1 },
  schedule: { warmupRounds: 2 },
  epochs: 2,
  classWeights: 'Balanced',
  adapters: { type: 'LoRA' },
  device: 'GPU',
}).map(([field, value]) => [`training.${field}`, { training: { loss, [field]: value } }])

const unusedByStatistics: Fields = [
  ['modelRef', { modelRef: { name: 'digits' } }],
  ['training', { training: { loss } }],
  ['survey', { survey: { minSamples: 5 } }],
  ['evaluation.metrics', { evaluation: { metrics: ['auc'] } }],
]

const toCases = (task: string, build: typeof evaluationRound, fields: Fields): InvalidManifest[] =>
  fields.map(([path, spec]) => ({
    name: `${path} with task ${task}`,
    manifest: build(spec),
    says: [`spec.${path}`, `"${task}"`, `does not use ${path}: remove it`],
  }))

export const tasks: InvalidManifest[] = [
  ...toCases('Evaluation', evaluationRound, [...unusedByBoth, ...unusedByEvaluation]),
  ...toCases('Statistics', statisticsRound, [...unusedByBoth.slice(0, 2), ...unusedByStatistics]),
  {
    name: 'training without rounds',
    manifest: minimalRound({ task: {}, rounds: undefined }),
    says: ['spec.rounds', 'Required value', 'a campaign that trains needs rounds'],
  },
  {
    name: 'an Evaluation without modelRef',
    manifest: evaluationRound({ modelRef: undefined }),
    says: ['spec.modelRef', 'Required value'],
  },
  {
    name: 'task Statistics without parameters',
    manifest: statisticsRound({ task: { type: 'Statistics' } }),
    says: ['spec.task.type', 'type Statistics requires statistics'],
  },
  {
    name: 'a version to evaluate in a campaign that trains',
    manifest: minimalRound({ task: { evaluation: { version: 2 } } }),
    says: ['spec.task.evaluation', '"Training"', 'evaluation requires type Evaluation'],
  },
  {
    name: 'an unknown metric',
    manifest: minimalRound({ evaluation: { metrics: ['f1'] } }),
    says: ['spec.evaluation.metrics[0]', '"f1"', '"macroF1"'],
  },
  {
    name: 'a metric of numbers with a loss for classes',
    manifest: minimalRound({ evaluation: { metrics: ['auc', 'r2'] } }),
    says: ['spec.evaluation.metrics', '"SoftmaxCrossEntropy"', 'apply to MeanSquaredError and Huber'],
  },
  {
    name: 'until with a metric of classes and a loss for numbers',
    manifest: minimalRound({ training: { loss: { type: 'Huber' } }, until: { metric: 'auc', patience: 2 } }),
    says: ['spec.until.metric', '"auc"', 'apply to SoftmaxCrossEntropy and BinaryCrossEntropy'],
  },
  {
    name: 'until with patience and both bounds',
    manifest: minimalRound({ until: { metric: 'loss', patience: 2, atLeast: 1, atMost: 2 } }),
    says: ['spec.until', 'exactly one of atLeast and atMost'],
  },
  {
    name: 'personalized serving without a published version',
    manifest: minimalRound({ personalization: { ...ditto, serve: 'Personalized' }, publish: 'Never' }),
    says: ['spec.publish', '"Never"', 'needs a published version'],
  },
  {
    name: 'a duplicate bin edge',
    manifest: statisticsRound({
      task: { type: 'Statistics', statistics: { columns: [{ name: 'age', binEdges: [0, 50, 50] }] } },
    }),
    says: ['spec.task.statistics.columns[0].binEdges', 'must not have the same number twice'],
  },
  {
    name: 'personalized serving of Ditto with adapters',
    manifest: minimalRound({
      personalization: { ...ditto, serve: 'Personalized' },
      training: { loss, adapters: { type: 'LoRA' } },
    }),
    says: ['spec.personalization.serve', 'use LocalParameters or remove training.adapters'],
  },
]
