/*
 * Measures how much time completion.offlineSeconds saves when nodes go offline. Uses the code of `tributary simulate`.
 * node bench/outages/main.ts [--out FILE]
 */
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { report, row } from '#build/report/rows.ts'
import { API_VERSION } from '#crds/common/names.ts'
import { prepareSimulation } from '#simulation/prepare.ts'

import { readDigits, toCsv } from '../digits.ts'
import { denseModel } from '../models.ts'
import { runToTarget } from '../run-to-target.ts'
import { median } from '../statistics.ts'

const TARGET = 0.9
const SEEDS = [1, 2, 3, 4, 5]
const FLEET = {
  devices: 10,
  data: { file: 'samples.csv', split: { type: 'Dirichlet', alpha: 0.5 } },
  secondsPerStep: { median: 0.2 },
  bytesPerSecond: { median: '50k' },
  offline: { share: 0.25, seconds: 300 },
}
/** Each variant needs updates from a majority of the nodes, as `init` would configure, and has the default deadline. */
const VARIANTS = {
  waiting: { completion: { minUpdates: 6, offlineSeconds: 604800 } },
  drop: { completion: { minUpdates: 6, offlineSeconds: 60 } },
  discount: { completion: { minUpdates: 6, offlineSeconds: 60 }, lateUpdates: 'Discount' },
}
type Variant = keyof typeof VARIANTS

const runs: Record<Variant, { minutes: number; rounds: number }[]> = { waiting: [], drop: [], discount: [] }
for (const seed of SEEDS) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-outages-'))
  await writeScenario(folder.path, seed)
  const input = await prepareSimulation(folder.path)
  for (const variant of Object.keys(VARIANTS) as Variant[]) {
    const { seconds = NaN, round = NaN } = (await runToTarget(input, variant, TARGET)).at(-1) ?? {}
    runs[variant].push({ minutes: seconds / 60, rounds: round })
    process.stderr.write(`seed ${seed}, ${variant}: ${seconds.toFixed(0)} s, ${round} rounds\n`)
  }
}
report({ rows: [compare('drop', 'Drop'), compare('discount', 'Discount')] })

function compare(variant: Variant, lateUpdates: string) {
  const getMedian = (name: Variant, key: 'minutes' | 'rounds'): number =>
    median(runs[name].map((run) => run[key]))
  const shares = runs[variant].map(({ minutes }, index) => minutes / (runs.waiting[index]?.minutes ?? NaN))
  return row({
    name: `virtual time to ${100 * TARGET} %, offlineSeconds 60 with lateUpdates ${lateUpdates} as a share of waiting`,
    value: getMedian(variant, 'minutes') / getMedian('waiting', 'minutes'),
    goal: 1,
    direction: 'atMost',
    note:
      `${getMedian(variant, 'minutes').toFixed(1)} against ${getMedian('waiting', 'minutes').toFixed(1)} min, ` +
      `${getMedian(variant, 'rounds')} against ${getMedian('waiting', 'rounds')} rounds, medians of ${SEEDS.length} seeds; ` +
      `single seeds give ${Math.min(...shares).toFixed(2)} to ${Math.max(...shares).toFixed(2)}`,
  })
}

async function writeScenario(folder: string, seed: number): Promise<void> {
  const digits = readDigits('IID', 1, seed)
  const files = {
    'fleet.yaml': JSON.stringify({ ...FLEET, seed }),
    'manifests.yaml': buildManifests(seed).join('\n---\n'),
    'model.onnx': denseModel([784, 32, 10], seed),
    'samples.csv': toCsv(digits, digits.clients.flat()),
    'test.csv': toCsv(digits, digits.test),
  }
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
}

function buildManifests(seed: number): string[] {
  const build = (kind: string, name: string, spec: object): string =>
    JSON.stringify({ apiVersion: API_VERSION, kind, metadata: { name }, spec })
  const campaign = {
    modelRef: { name: 'digits' },
    dataset: 'digits',
    rounds: 150,
    participants: { profiles: ['vehicle'] },
    training: {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'SGD', learningRate: 0.1 },
      epochs: 2,
      batchSize: 10,
      seed,
    },
    evaluation: { holdoutFraction: 0.1, split: 'Random' },
  }
  return [
    build('DeviceProfile', 'vehicle', {
      nodeSelector: { matchLabels: { kind: 'vehicle' } },
      datasets: [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }],
    }),
    build('EdgeModel', 'digits', { source: { storageUri: 'configmap://digits/model.onnx' } }),
    ...Object.entries(VARIANTS).map(([name, settings]) =>
      build('FederatedRound', name, { ...campaign, ...settings }),
    ),
  ]
}
