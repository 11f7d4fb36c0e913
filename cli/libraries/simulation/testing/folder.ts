// Writes a campaign folder for tests, with a tiny model, two-class samples and the given campaigns.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { MLP, modelBytes } from '#training/testdata/models.ts'
import { Random } from '#training/random.ts'

export interface TestFolder {
  /** FederatedRound spec overrides, by campaign name. */
  readonly rounds: Readonly<Record<string, Record<string, unknown>>>
  /** Row count of each device's file, or of a single shared file. */
  readonly data: Readonly<Record<string, number>> | number
  readonly fleet?: string
  /** Row count of the test set. */
  readonly test?: number
  /** The EdgeModel's spec.inputs. */
  readonly inputs?: readonly object[]
  /** The EdgeModel's spec.outputs. */
  readonly outputs?: readonly object[]
  /** Adds a weight column. `file` is the name of a node, `test` or `samples`. */
  readonly weigh?: (file: string, row: number) => number
  /** Overrides for the DeviceProfile spec. */
  readonly profile?: Record<string, unknown>
}

const ROUND = {
  participants: { profiles: ['gateway'], perRound: 4 },
  completion: { minUpdates: 2, deadlineSeconds: 300 },
  training: {
    loss: { type: 'SoftmaxCrossEntropy' },
    optimizer: { type: 'SGD', learningRate: 0.1 },
    batchSize: 4,
    seed: 5,
  },
}

/** For tests whose times depend on the size of the graphs. */
export const UNCLIPPED = { training: { ...ROUND.training, gradientClipping: { type: 'Norm', maximum: 1e9 } } }

export function writeTestFolder(folder: string, parts: TestFolder): void {
  const { rounds, data, fleet, inputs, outputs, profile, test, weigh } = parts
  const datasets = [
    {
      name: 'digits',
      hostPath: '/srv/digits/samples.csv',
      labelColumns: ['label'],
      ...(weigh && { weightColumn: 'weight' }),
    },
  ]
  const generate = (file: string, rows: number, stream: number): string =>
    generateCsv(rows, stream, weigh && ((row) => weigh(file, row)))
  const manifests = [
    minimalProfile({ datasets, ...profile }),
    minimalModel({ ...(inputs && { inputs }), ...(outputs && { outputs }) }),
    ...Object.entries(rounds).map(([name, spec]) => minimalRound({ ...ROUND, ...spec }, name)),
  ]
  for (const [index, manifest] of manifests.entries())
    writeFileSync(join(folder, `${index}.json`), JSON.stringify(manifest))
  writeFileSync(join(folder, 'model.onnx'), modelBytes(MLP))
  if (fleet !== undefined) writeFileSync(join(folder, 'fleet.yaml'), fleet)
  if (test !== undefined) writeFileSync(join(folder, 'test.csv'), generate('test', test, 99))
  if (typeof data === 'number') writeFileSync(join(folder, 'samples.csv'), generate('samples', data, 0))
  else {
    for (const [index, [device, rows]] of Object.entries(data).entries()) {
      mkdirSync(join(folder, 'data', device), { recursive: true })
      writeFileSync(join(folder, 'data', device, 'samples.csv'), generate(device, rows, index + 1))
    }
  }
}

function generateCsv(count: number, stream: number, weigh?: (row: number) => number): string {
  const values = new Float32Array(3 * count)
  new Random(1, stream).fillNormal(values)
  const lines = Array.from({ length: count }, (_, row) => {
    const features = [...values.subarray(3 * row, 3 * row + 3)]
    return [...features, (features[0] ?? 0) > 0 ? 1 : 0, ...(weigh ? [weigh(row)] : [])].join(',')
  })
  return [`a,b,c,label${weigh ? ',weight' : ''}`, ...lines, ''].join('\n')
}
