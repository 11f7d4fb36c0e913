// The files of a boosted-trees campaign: the trees so far, their descriptor, the published model and the hub's records.
import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Outgoing from '#edge-agent/aggregator/outgoing-sum.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import type * as Rows from '#federation/trees/binned-rows.ts'
import type * as Descriptors from '#federation/trees/descriptor.ts'
import type * as Evaluation from '#federation/trees/evaluate.ts'
import type * as Forests from '#federation/trees/forest.ts'
import type * as Growth from '#federation/trees/grow.ts'
import type * as Counts from '#federation/trees/histograms.ts'
import type * as Layouts from '#federation/trees/layout.ts'
import type * as Outputs from '#hub/compiler/output.ts'
import type * as Compiler from '#hub/compiler/trees/compile.ts'
import type * as Publisher from '#hub/compiler/trees/publish.ts'
import type * as Kernels from '#kernels/native-kernels.ts'
import type * as Data from '#training/data/data.ts'
import type * as Metadata from '#training/onnx/proto/metadata.ts'
import type * as Sources from '#training/runtime/sample-source.ts'

import { encodeModel, node, value, weight } from '../../behaviour/corpus/onnx.ts'
import type { Format, Formats, Load } from '../format.ts'
import { ATTEMPT, createCampaign, createRound, loadCampaign, loadRound, START } from './campaign.ts'
import { TOLERANCE } from './graphs.ts'
import { blob, METRICS } from './values.ts'

const ROWS = 60
const ROUNDS = 4
const SETTINGS = JSON.stringify({
  depth: 2,
  learningRate: 0.5,
  bins: 8,
  minLeafRows: 2,
  l2: 2,
  substitutes: [{ column: 'load', value: 7 }],
})
const LOAD = { name: 'load', learnt: { scale: true, substitute: true }, optional: true }
const SIDE = { name: 'side', categories: ['north', 'south', 'west'] }

interface Task {
  readonly outputs: number
  readonly training: object
  readonly data: Data.PlannedData
  readonly toLabels: (signals: number[]) => Int32Array | Float32Array
}

/** Two tasks are needed, because only a classification has class weights, and only a regression has a label scale. */
const CLASSES: Task = {
  outputs: 2,
  training: { loss: { type: 'SoftmaxCrossEntropy' }, classWeights: [0.5, 3] },
  data: { columns: [LOAD, SIDE] },
  toLabels: (signals) => Int32Array.from(signals, (signal) => Number(signal > 12)),
}
const NUMBER: Task = {
  outputs: 1,
  training: { loss: { type: 'MeanSquaredError' } },
  data: { columns: [LOAD, SIDE], labelScale: { learnt: true } },
  toLabels: (signals) => Float32Array.from(signals, (signal) => 500 + 10 * signal),
}

const loadData = async (load: Load) => await load<typeof Data>('libraries/training/data/data.ts')

/** Returns a tree campaign's initial model. Its four inputs are `load` and the three categories of `side`. */
export async function buildBaseModel(load: Load, { outputs, data } = CLASSES): Promise<Uint8Array> {
  const ends = { inputs: [value('x', ['N', 4])], outputs: [value('y', ['N', outputs])] }
  const initializers = [weight('w', 4, outputs)]
  const model = encodeModel({ ...ends, nodes: [node('y = MatMul x w')], initializers })
  return (await loadData(load)).applyDataSettings(model, JSON.stringify(data))
}

const getParts = (folder: string) => ({
  model: join(folder, 'base.onnx'),
  manifest: join(folder, 'descriptor'),
  parameters: join(folder, 'forest'),
})

/** Returns a writer that saves a job's first output at the first path, its second at the second, and so on. */
function writeTo(load: Load, ...paths: string[]): Outputs.WriteOutput {
  return async (bytes) => {
    const { createOutputWriter } = await load<typeof Outputs>('hub/compiler/output.ts')
    const path = paths.shift() ?? ''
    const file = await createOutputWriter(path)(bytes)
    await rename(file.path, path)
    return { ...file, path }
  }
}

async function openForest(load: Load, folder: string, { toLabels }: Task) {
  const { readTreeDescriptor } = await load<typeof Descriptors>('libraries/federation/trees/descriptor.ts')
  const { decodeForest } = await load<typeof Forests>('libraries/federation/trees/forest.ts')
  const { BinnedRows } = await load<typeof Rows>('libraries/federation/trees/binned-rows.ts')
  const { loadBoostingKernels } = await load<typeof Kernels>('libraries/kernels/native-kernels.ts')
  const { toSource } = await load<typeof Sources>('libraries/training/runtime/sample-source.ts')
  const { manifest, parameters } = getParts(folder)
  const descriptor = await readTreeDescriptor(manifest)
  const table = Array.from({ length: ROWS }, (_, row) => [row % 11 === 0 ? NaN : row % 20, row % 3] as const)
  const y = toLabels(table.map(([amount, side]) => (amount || 0) + (side === 1 ? 8 : 0)))
  const samples = toSource({ x: Float32Array.from(table.flat()), y, count: ROWS })
  const rows = new BinnedRows(descriptor.trees, samples, loadBoostingKernels())
  return { descriptor, rows, forest: decodeForest(descriptor.trees, await readFile(parameters)) }
}

async function growTrees(load: Load, folder: string, task: Task): Promise<void> {
  const { compileTrees } = await load<typeof Compiler>('hub/compiler/trees/compile.ts')
  const { encodeForest } = await load<typeof Forests>('libraries/federation/trees/forest.ts')
  const { growForest } = await load<typeof Growth>('libraries/federation/trees/grow.ts')
  const { Histograms } = await load<typeof Counts>('libraries/federation/trees/histograms.ts')
  const { model, manifest, parameters } = getParts(folder)
  await writeFile(model, await buildBaseModel(load, task))
  const spread = (mean: number, deviation: number) => ({ count: ROWS, missing: 0, mean, deviation })
  const data = JSON.stringify(task.data)
  const survey = { data, columns: [spread(10, 6), spread(1, 1)], labels: [spread(620, 70)] }
  const configuration = JSON.stringify({ optimizer: { type: 'SGD' }, batchSize: 32, ...task.training })
  await compileTrees(model, { configuration, trees: SETTINGS, survey }, writeTo(load, manifest, parameters))
  for (let round = 1; round <= ROUNDS; round++) {
    const { descriptor, rows, forest } = await openForest(load, folder, task)
    const sum = await new Histograms(rows).count(forest, round)
    await writeFile(parameters, encodeForest(growForest(descriptor.trees, forest, sum)))
  }
}

function describeForest(task: Task): Format {
  return {
    tolerance: TOLERANCE,
    write: async (load, folder) => await growTrees(load, folder, task),
    // Evaluate the stored trees too. Equal metrics mean that their splits and leaves are interpreted as before.
    read: async (load, folder) => {
      const { evaluateForest } = await load<typeof Evaluation>('libraries/federation/trees/evaluate.ts')
      const { getLayout } = await load<typeof Layouts>('libraries/federation/trees/layout.ts')
      const { descriptor, rows, forest } = await openForest(load, folder, task)
      const evaluated = { rows, forest, manifest: descriptor.samples }
      const { metrics } = await evaluateForest(evaluated, { samples: rows.source })
      const sections = Object.entries(forest).map(
        ([name, values]) => [name, [...(values as Int32Array)]] as const,
      )
      const sumLength = getLayout(descriptor.trees, forest).length
      return { descriptor, forest: Object.fromEntries(sections), metrics, sumLength }
    },
  }
}

async function openOutgoing(load: Load, folder: string): Promise<Outgoing.OutgoingSum> {
  return new (await load<typeof Outgoing>('edge-agent/aggregator/outgoing-sum.ts')).OutgoingSum(folder)
}

export const TREE_FORMATS: Formats = {
  'TRF1 and the descriptor of trees that predict a class': describeForest(CLASSES),
  'TRF1 and the descriptor of trees that predict a number': describeForest(NUMBER),
  'tributary.trees': {
    write: async (load, folder) => {
      const { publishTrees } = await load<typeof Publisher>('hub/compiler/trees/publish.ts')
      await growTrees(load, folder, NUMBER)
      await publishTrees(getParts(folder), writeTo(load, join(folder, 'trees.onnx')))
    },
    // An import must leave this file unchanged. An import that overlooks the TREES_KEY metadata adds input scaling.
    read: async (load, folder) => {
      const { readMetadata, TREES_KEY } = await load<typeof Metadata>(
        'libraries/training/onnx/proto/metadata.ts',
      )
      const file = await readFile(join(folder, 'trees.onnx'))
      const imported = (await loadData(load)).applyDataSettings(file, JSON.stringify(NUMBER.data))
      return { metadata: readMetadata(file, TREES_KEY), isImportedUnchanged: file.equals(imported) }
    },
  },
  "a campaign's plan and start, with trees": {
    write: async (load, folder) => {
      const { training } = campaignPlan()
      const campaign = await createCampaign(load, folder, {
        training: training?.local && {
          ...training,
          local: { ...training.local, trees: SETTINGS },
          transfer: JSON.stringify({ protection: { maskedSums: { minMembers: 3 } } }),
          survey: { minimumSamples: 10, columns: 2, labels: 1, classes: 0 },
        },
      })
      const scoredBase = { graphs: START.graphs, parameters: blob('scored'), model: blob('model') }
      await campaign.saveStart({ ...START, maxRounds: 900, sumLength: 2048, scoredBase })
    },
    read: async (load, folder) => {
      const { plan, start } = await loadCampaign(load, folder)
      return { plan, start }
    },
  },
  'the records of a round that sums masked integers': {
    write: async (load, folder) => {
      const round = await createRound(load, folder, { ...ATTEMPT, sumLength: 2048 })
      await round.save('commit', { closedMs: 7000, updates: [] })
      const times = { mergedMs: 7500, evaluationDeadlineMs: 9500 }
      const merged = { parameters: blob('forest'), state: {}, deltas: [], evaluators: ['a'] }
      await round.save('result', { ...merged, ...times, nextSumLength: 96 })
      const results = { summary: { evaluations: 2, metrics: METRICS }, outliers: { nodes: [], peaks: {} } }
      const members = { digest: 'groups', changedIn: 2 }
      await round.save('closed', { closedMs: 8000, results: { ...results, members } })
    },
    read: async (load, folder) => {
      const { attempt, result, closed } = await loadRound(load, folder)
      return { attempt, result, closed }
    },
  },
  'outgoing/ after an overflow': {
    write: async (load, folder) =>
      (await openOutgoing(load, folder)).saveDelivered({
        outcome: 'overflowed',
        detail: 'bin 3',
        attempt: 2,
      }),
    read: async (load, folder) => (await openOutgoing(load, folder)).readDelivered(),
  },
}
