// Campaigns with a container trainer, and data sets for one, that have one mistake each.
import {
  containerRound,
  minimalRound,
  profileWithSensor,
  statisticsRound,
  type InvalidManifest,
} from './manifests.ts'

const notReceived: [path: string, spec: Record<string, unknown>][] = [
  ['training.adapters', { training: { adapters: { type: 'LoRA' } } }],
  ['training.frozenParameters', { training: { frozenParameters: ['body.*'] } }],
  ['training.classWeights', { training: { classWeights: 'Balanced' } }],
  ['training.device', { training: { device: 'GPU' } }],
  ['training.threads', { training: { threads: 2 } }],
  ['personalization', { personalization: { type: 'Ditto', ditto: { lambda: 1 } } }],
  ['evaluation.holdoutFraction', { evaluation: { holdoutFraction: 0.5 } }],
  ['evaluation.split', { evaluation: { split: 'Random' } }],
]

const compiled = [
  { type: 'FedProx', fedProx: { mu: 1 } },
  { type: 'Scaffold' },
  { type: 'FedDyn', fedDyn: { alpha: 1 } },
]

export const trainers: InvalidManifest[] = [
  ...notReceived.map(([path, spec]) => ({
    name: `${path} with a container trainer`,
    manifest: containerRound(spec),
    says: [`spec.${path}`, `does not receive ${path}: remove it`],
  })),
  ...compiled.map((strategy) => ({
    name: `${strategy.type} with a container trainer`,
    manifest: containerRound({ aggregation: { strategy } }),
    says: ['spec.aggregation.strategy.type', `"${strategy.type}"`, 'compiled graph'],
  })),
  {
    name: "QFedAvg without the trainer's learning rate",
    manifest: containerRound({ aggregation: { strategy: { type: 'QFedAvg', qFedAvg: { q: 1 } } } }),
    says: ['set training.optimizer.learningRate'],
  },
  {
    name: 'trainer type Container without container',
    manifest: minimalRound({ trainer: { type: 'Container' } }),
    says: ['spec.trainer.type', 'requires container'],
  },
  {
    name: 'a container without trainer type Container',
    manifest: minimalRound({ trainer: { container: { image: 'a' } } }),
    says: ['spec.trainer.container', 'requires type Container'],
  },
  {
    name: "a schedule for a container trainer's own learning rate",
    manifest: containerRound({ training: { schedule: { type: 'Cosine' } } }),
    says: ['spec.training.schedule', 'set training.optimizer.learningRate'],
  },
  {
    name: 'a Statistics task with a container trainer',
    manifest: statisticsRound({ trainer: containerRound().spec['trainer'] }),
    says: ['spec.trainer', 'runs no trainer'],
  },
  {
    name: 'an image with a space',
    manifest: containerRound({}, { image: 'trainer 1' }),
    says: ['spec.trainer.container.image', 'must be an image reference'],
  },
  {
    name: 'the supplemental group of root',
    manifest: containerRound({}, { supplementalGroups: [0] }),
    says: ['spec.trainer.container.supplementalGroups[0]'],
  },
  {
    name: "a direction for one of Tributary's metrics",
    manifest: containerRound({}, { metrics: [{ name: 'acc', reportAs: 'accuracy', better: 'Lower' }] }),
    says: ['spec.trainer.container.metrics[0].better', 'already have a direction'],
  },
  ...[[{ name: 'loss' }], [{ name: 'bleu' }], [{ name: 'bleu', reportAs: 'score', better: 'Higher' }]].map(
    (metrics) => ({
      name: `until with a metric that ${JSON.stringify(metrics)} cannot rank`,
      manifest: containerRound({ until: { metric: 'bleu', patience: 2 } }, { metrics }),
      says: ['spec.until.metric', '"bleu"', 'must be declared in trainer.container.metrics'],
    }),
  ),
  {
    name: "until with a trainer's metric for the built-in engine",
    manifest: minimalRound({ until: { metric: 'bleu', patience: 2 } }),
    says: ['spec.until.metric', '"bleu"', 'must be one of loss, accuracy'],
  },
  {
    name: 'a metric with brackets and no reportAs',
    manifest: containerRound({}, { metrics: [{ name: 'metrics/mAP50(B)' }] }),
    says: ['spec.trainer.container.metrics[0].name', '"metrics/mAP50(B)"', 'set reportAs'],
  },
  {
    name: 'BestRound without a metric to rank by',
    manifest: containerRound({ publish: 'BestRound' }, { metrics: [{ name: 'accuracy' }] }),
    says: ['spec.publish', 'BestRound needs a metric'],
  },
  {
    name: "allowTrainers for a sensor's readings",
    manifest: profileWithSensor({ datasets: [{ name: 'traffic', sensor: 'segments', allowTrainers: true }] }),
    says: ['spec.datasets[0].allowTrainers', 'cannot be used with sensor'],
  },
]
