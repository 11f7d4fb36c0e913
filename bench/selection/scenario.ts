// Writes the campaign folder of one seed: 100 devices with skewed shares of the digits, in five classes of links.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { API_VERSION } from '#crds/common/names.ts'

import { readDigits, toCsv } from '../digits.ts'
import { denseModel } from '../models.ts'

export const DEVICES = 100
const MAX_ROUNDS = 150
const LINKS = { slowest: 6000, fastest: 1_250_000, classes: 5 }
const PIXELS = 784

export const VARIANTS = {
  random: {},
  'random-over-provisioned': { overProvision: 1.3, selection: { type: 'Random' } },
  utility: { overProvision: 1.3, selection: { type: 'Utility' } },
}
export type Variant = keyof typeof VARIANTS

/** The rate at a position between the slowest class's lower end (0) and the fastest class's upper end. */
const getRate = (position: number): number =>
  Math.round(LINKS.slowest * (LINKS.fastest / LINKS.slowest) ** (position / LINKS.classes))

const CLASSES = Array.from({ length: LINKS.classes }, (_, index) => ({
  profile: `link-${index + 1}`,
  actual: { min: getRate(index), max: getRate(index + 1) },
  declared: getRate(index + 0.5),
}))

/** @param declaresLinks whether a profile states the middle of its class, or the planner has only measured times */
export async function writeScenario(folder: string, seed: number, declaresLinks: boolean): Promise<void> {
  const digits = readDigits('IID', 1, seed)
  const fleet = {
    devices: DEVICES,
    data: { file: 'samples.csv', split: { type: 'Dirichlet', alpha: 0.5 } },
    secondsPerStep: { min: 0.01, max: 0.1 },
    groups: CLASSES.map(({ profile, actual }) => ({
      profile,
      devices: DEVICES / CLASSES.length,
      bytesPerSecond: actual,
    })),
    seed,
  }
  const files = {
    'fleet.yaml': JSON.stringify(fleet),
    'manifests.yaml': buildManifests(seed, declaresLinks)
      .map((manifest) => JSON.stringify(manifest))
      .join('\n---\n'),
    'model.onnx': denseModel([PIXELS, 32, 10], seed),
    'samples.csv': toCsv(digits, digits.clients.flat()),
    'test.csv': toCsv(digits, digits.test),
  }
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content)
}

function buildManifests(seed: number, declaresLinks: boolean): object[] {
  const build = (kind: string, name: string, spec: object) => ({
    apiVersion: API_VERSION,
    kind,
    metadata: { name },
    spec,
  })
  const profiles = CLASSES.map(({ profile, declared }) =>
    build('DeviceProfile', profile, {
      nodeSelector: { matchLabels: { link: profile } },
      datasets: [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }],
      ...(declaresLinks && { link: { bandwidth: declared } }),
    }),
  )
  const rounds = Object.entries(VARIANTS).map(([name, settings]) =>
    build('FederatedRound', name, {
      modelRef: { name: 'digits' },
      dataset: 'digits',
      rounds: MAX_ROUNDS,
      participants: { profiles: CLASSES.map(({ profile }) => profile), perRound: 10, ...settings },
      // Every device can make this deadline, so none is left out as too slow.
      completion: { minUpdates: 5, deadlineSeconds: 300 },
      training: {
        loss: { type: 'SoftmaxCrossEntropy' },
        optimizer: { type: 'SGD', learningRate: 0.1 },
        epochs: 2,
        batchSize: 10,
        seed,
      },
      evaluation: { holdoutFraction: 0.1, split: 'Random' },
    }),
  )
  const model = build('EdgeModel', 'digits', { source: { storageUri: 'configmap://digits/model.onnx' } })
  return [...profiles, model, ...rounds]
}
