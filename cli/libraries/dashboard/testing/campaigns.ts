// The campaigns of the sample fleet: one of each task, and the shapes that strain a page.
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import {
  containerRound,
  evaluationRound,
  type Manifest,
  minimalRound,
  statisticsRound,
} from '#crds/testing/manifests.ts'
import { ago, condition, LONG_NAME, MARKUP, nodeName } from './common.ts'

export interface SampleCampaign {
  manifest: Manifest
  status: FederatedRoundStatus
  rounds: LoggedRound[]
  /** Only its record is stored. */
  isDeleted?: boolean
}

const BASELINE = { type: 'MostFrequentClass', metrics: { accuracy: 0.52, macroF1: 0.171 } }
const CLASSES = ['free', 'dense', 'slow', 'jam']
const COMMON = { modelRef: { name: 'traffic' }, dataset: 'traffic', participants: { profiles: ['gateways'] } }
const ROUND_SECONDS = 45
const PLANNED_ROUNDS = 40

/** A higher `speed` learns faster. */
function createRounds(count: number, speed = 1, planned = count): LoggedRound[] {
  return Array.from({ length: count }, (_, index) => {
    const round = index + 1
    const rest = Math.exp((-round * speed) / 7) + 0.012 * Math.sin(round * 2.3 * speed)
    const accuracy = 0.88 + 0.02 * Math.min(speed, 2) - 0.55 * rest
    const updates = 9950 - (round % 7 === 3 ? 1400 : 180 * (round % 3))
    return {
      round,
      updates,
      wanted: 10_000,
      samples: 420 * updates,
      evaluations: updates,
      metrics: { accuracy, loss: 0.29 + 1.1 * rest, macroF1: accuracy - 0.07 },
      trainingLoss: 0.22 + 1.2 * rest,
      spread: [
        { metric: 'accuracy', worst: accuracy - 0.11 - 0.04 * rest, median: accuracy, best: accuracy + 0.05 },
      ],
      completedAt: ago((planned - round) * ROUND_SECONDS),
      bytesUp: 46_000 * updates,
      bytesDown: 4.8e8,
      totalBytesUp: 4.5e8 * round * speed,
      totalBytesDown: 4.8e8 * round,
      baseline: BASELINE,
    }
  })
}

function evaluate({ round, metrics }: LoggedRound, classes = CLASSES): EvaluationStatus {
  const spread = Object.entries(metrics).map(([metric, value]) => {
    const sign = metric === 'loss' ? -1 : 1
    const at = (index: number, offset: number) => ({ node: nodeName(index), value: value + sign * offset })
    return { metric, worst: at(17, -0.11), median: at(4021, 0.003), best: at(902, 0.05) }
  })
  const cell = (row: number, column: number): number =>
    Math.round(90_000 / (row + 1) / 14 ** Math.abs(row - column))
  return {
    round,
    metrics,
    spread,
    evaluations: 9950,
    nodes: 9948,
    samples: 812_000,
    baseline: BASELINE,
    withheld: { TooFewSamples: 2 },
    classes: classes.map((name, row) => ({ name, support: cell(row, row), precision: 0.91, recall: 0.88 })),
    confusion: classes.map((label, row) => ({
      label,
      predicted: classes.map((_, column) => cell(row, column)),
    })),
  }
}

function summarize(rounds: LoggedRound[], metricName = 'accuracy'): FederatedRoundStatus {
  const last = rounds.at(-1)
  const history = rounds
    .slice(-10)
    .reverse()
    .map(({ round, updates, wanted, samples, evaluations, metrics, trainingLoss, completedAt }) => ({
      round,
      updates,
      wanted,
      samples,
      evaluations,
      metrics,
      trainingLoss,
      completedAt,
    }))
  return {
    observedGeneration: 1,
    phase: 'Completed',
    round: rounds.length,
    rounds: rounds.length,
    baseVersion: 3,
    history,
    metricName,
    metric: last?.metrics[metricName]?.toFixed(3),
    updates: { received: last?.updates ?? 0, wanted: last?.wanted ?? 0 },
    conditions: [condition('Complete', true, 'RoundsDone')],
  }
}

function train(
  name: string,
  rounds: LoggedRound[],
  spec: object = {},
  status: FederatedRoundStatus = {},
): SampleCampaign {
  const last = rounds.at(-1)
  const results = last?.metrics['accuracy'] !== undefined && {
    evaluation: evaluate(last),
    best: { round: last.round, metricName: 'loss', metrics: last.metrics },
    initial: { evaluations: 9950, metrics: { accuracy: 0.31, loss: 1.41, macroF1: 0.2 } },
  }
  const manifest = minimalRound({ ...COMMON, rounds: Math.max(1, rounds.length), ...spec }, name)
  return { manifest, rounds, status: { ...summarize(rounds), ...results, ...status } }
}

const withRate = (learningRate: number) => ({
  training: { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD', learningRate } },
})

export function createLiveCampaign(finished: number): SampleCampaign {
  const zone = { state: 'Connected', pod: 'controller', epoch: 1, received: 180, wanted: 250 }
  const spec = { ...withRate(0.05), rounds: PLANNED_ROUNDS, hierarchy: { type: 'Zones' } }
  return train('traffic-june', createRounds(finished, 1.3, 26), spec, {
    phase: 'Training',
    round: finished + 1,
    rounds: PLANNED_ROUNDS,
    updates: { received: 7214, wanted: 10_000 },
    conditions: [condition('Progressing', true, 'RoundRunning')],
    participants: [
      { node: nodeName(40), reason: 'NodeUnreachable', message: 'Kubernetes cannot reach the node' },
    ],
    excluded: { TooSlow: 120, LowCharge: 3 },
    nextStart: '2099-01-01T22:00:00Z',
    outliers: [{ node: nodeName(17), round: finished, message: 'its loss is 4.2 times the median' }],
    tiers: [0, 1].map((index) => ({ ...zone, zone: `zone-0${index}`, node: nodeName(index) })),
    data: {
      nodes: 9950,
      rows: 5_310_000,
      samples: 5_224_000,
      skipped: { invalidTime: 1840, missingValue: 612 },
      notes: [{ message: 'read the column time as UTC', count: 9950, node: nodeName(0) }],
    },
  })
}

function withMetrics(count: number, read: (loss: number) => Record<string, number>): LoggedRound[] {
  return createRounds(count).map(({ spread: _spread, baseline: _baseline, ...round }) => ({
    ...round,
    metrics: read(round.metrics['loss'] ?? 0),
  }))
}

function createStatistics(): SampleCampaign {
  const speed = { name: 'speed', binEdges: [0, 15, 30, 45, 60, 75, 90, 105, 120] }
  const weather = { name: 'weather', categories: ['clear', 'rain', 'fog', 'snow'] }
  const part = (scale: number) => ({
    nodes: 25 * scale,
    rows: 1300 * scale,
    suppressedRows: 0,
    suppressedShare: 0.004,
    columns: [
      {
        name: 'speed',
        count: 1290 * scale,
        missing: 10 * scale,
        mean: 63.2,
        deviation: 21.7,
        above: 12 * scale,
        histogram: [31, 72, 160, 290, 365, 228, 96, 36].map((count) => count * scale),
      },
      {
        name: 'weather',
        count: 1300 * scale,
        missing: 0,
        histogram: [820, 310, 110, 60].map((count) => count * scale),
      },
    ],
  })
  const all = part(400)
  const columns = all.columns.map((column, index) => ({ ...column, ...[speed, weather][index] }))
  const task = { type: 'Statistics', statistics: { columns: [speed, weather] } }
  const rounds = withMetrics(1, () => ({}))
  const zones = [
    { zone: 'zone-00', ...part(1) },
    { zone: 'zone-01', ...part(2) },
  ]
  return {
    manifest: statisticsRound({ ...COMMON, modelRef: undefined, task }, 'speeds'),
    rounds,
    status: { ...summarize(rounds), task: 'Statistics', statistics: { ...all, columns, zones } },
  }
}

function createUnusualCampaigns(): SampleCampaign[] {
  const one = createRounds(1, 20)
  const dice = withMetrics(8, (loss) => ({ dice: 1 - loss / 2 }))
  const forecast = withMetrics(15, (loss) => ({ loss: 4000 * loss, meanAbsoluteError: 31 * loss }))
  const marked = createRounds(3).map((round) => ({
    ...round,
    metrics: { ...round.metrics, '<b id="injected">': 1 },
  }))
  const classes = [MARKUP, LONG_NAME, ...Array.from({ length: 8 }, (_, index) => `class ${index}`)]
  return [
    createStatistics(),
    {
      manifest: evaluationRound(COMMON, 'audit'),
      rounds: one,
      status: { ...summarize(one), task: 'Evaluation', evaluation: one[0] && evaluate(one[0]) },
    },
    {
      manifest: containerRound({ ...COMMON, rounds: 8 }, {}, 'own-trainer'),
      rounds: dice,
      status: summarize(dice, 'dice'),
    },
    train('forecast', forecast, {}, summarize(forecast, 'meanAbsoluteError')),
    train('one-round', one),
    train(
      'no-metrics',
      withMetrics(4, () => ({})),
    ),
    train('long-run', createRounds(1000, 0.03)),
    train(
      LONG_NAME,
      marked,
      {},
      {
        evaluation: marked[2] && { ...evaluate(marked[2], classes), notes: [MARKUP] },
        outliers: [{ node: LONG_NAME.repeat(4), round: 3, message: MARKUP }],
        conditions: [
          condition('Complete', true, 'RoundsDone'),
          condition('Evaluated', false, 'MetricMissing', MARKUP),
        ],
      },
    ),
  ]
}

export function createCampaigns(total: number): SampleCampaign[] {
  const unreadable = { reason: 'DatasetUnreadable', message: '/data/cabins: no such file or directory' }
  const failed = train(
    'cabins',
    [],
    { modelRef: { name: 'comfort' }, rounds: 20 },
    {
      phase: 'Failed',
      round: 1,
      rounds: 20,
      updates: { received: 0, wanted: 2 },
      participants: [3, 8].map((index) => ({ node: nodeName(index), ...unreadable })),
      conditions: [
        condition('Failed', true, 'QuorumNotReached', 'round 1 had 0 of 2 updates after 3 attempts'),
      ],
    },
  )
  const named = [
    createLiveCampaign(24),
    failed,
    train('traffic-may', createRounds(40, 0.8), withRate(0.02), { modelVersion: 'v4', publishedRound: 40 }),
    {
      ...train('traffic-april', createRounds(40, 0.45), withRate(0.01), { modelVersion: 'v3' }),
      isDeleted: true,
    },
    ...createUnusualCampaigns(),
  ]
  const sweep = Array.from({ length: total - named.length }, (_, index) =>
    train(`sweep-${index}`, createRounds(12, 0.5 + index / 8), withRate((index + 1) / 1000)),
  )
  return [...named, ...sweep].map((campaign, index) => (index < 2 ? campaign : moveBack(campaign, index - 1)))
}

function moveBack({ status, rounds, ...campaign }: SampleCampaign, days: number): SampleCampaign {
  const move = <Round extends { completedAt: string }>(round: Round): Round => ({
    ...round,
    completedAt: new Date(Date.parse(round.completedAt) - days * 86_400_000).toISOString(),
  })
  return { ...campaign, rounds: rounds.map(move), status: { ...status, history: status.history?.map(move) } }
}
