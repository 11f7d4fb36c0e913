// Compiles models with the compiler in `sources`, and prints the digests that a site compares with the hub's.
// node e2e/compatibility/bits/main.ts <sources>
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import type { OutputFile } from '#federation/coordinator/compiler.ts'
import type * as Compilers from '#hub/campaign-types/compilers.ts'
import type * as Types from '#hub/campaign-types/index.ts'
import type * as Graphs from '#hub/campaigns/put-graphs.ts'
import type * as Outputs from '#hub/compiler/output.ts'
import type * as Proposals from '#site-agent/review/proposal.ts'
import type * as Assignments from '#site-agent/testing/assignments.ts'
import { computeFileDigest } from '#util/digest.ts'

import { MODELS } from '../behaviour/corpus/models.ts'
import { encodeModel, node, value, weight } from '../behaviour/corpus/onnx.ts'
import { ensureSources, LAST_RELEASE } from '../release.ts'
import { createLoad } from '../stored/format.ts'
import { buildBaseModel } from '../stored/formats/trees.ts'

/** A multiple of 4, but of no CPU's channel block. */
const CHANNELS = 12

function buildCnn(side: number, metadata: Record<string, string> = {}): Uint8Array {
  const ones = (name: string) => ({ ...weight(name, CHANNELS), floatData: Array<number>(CHANNELS).fill(1) })
  return encodeModel({
    inputs: [value('x', ['N', 1, side, side])],
    outputs: [value('y', ['N', 2])],
    metadata,
    nodes: [
      node('c = Conv x first', { strides: [8, 8] }),
      node('n = BatchNormalization c scale shift mean variance'),
      node('a = Relu n'),
      node('d = Conv a depthwise bias', { group: CHANNELS }),
      node('pooled = GlobalAveragePool d'),
      node('flat = Flatten pooled'),
      node('y = MatMul flat w'),
    ],
    initializers: [
      weight('first', CHANNELS, 1, 5, 5),
      weight('depthwise', CHANNELS, 1, 3, 3),
      weight('w', CHANNELS, 2),
      ...['bias', 'shift', 'mean'].map((name) => weight(name, CHANNELS)),
      ...['scale', 'variance'].map(ones),
    ],
  })
}

const load = createLoad(process.argv[2] ?? '')
/** Both compilers get the previous release's plans and models, so that a new default is not mistaken for a change. */
const loadReleased = createLoad(await ensureSources(LAST_RELEASE))
const { anAssignment } = await loadReleased<typeof Assignments>('site-agent/testing/assignments.ts')

const ROWS_SPEC = {
  evaluation: { split: 'Random' },
  privacy: {
    guarantee: { type: 'Rows', epsilon: 3, delta: 1e-5, maxRounds: 2, rows: { samplingRate: 0.5 } },
  },
}

const fromCorpus = (name: string): Uint8Array => MODELS[name]?.onnx ?? new Uint8Array()
const withTraining = (settings: object) => ({
  training: { loss: { type: 'SoftmaxCrossEntropy' }, ...settings },
})
const IMAGE = {
  'tributary.data': JSON.stringify({
    image: { height: 64, width: 64, channels: 1, layout: 'ChannelsFirst' },
  }),
}
const DENSE = fromCorpus('dense')

/** Each case is a model, and changes to the spec of a FederatedRound. */
const CASES: Readonly<Record<string, [model: Uint8Array, spec: object]>> = {
  dense: [DENSE, withTraining({ optimizer: { type: 'Adam' } })],
  'class weights': [DENSE, withTraining({ classWeights: 'Balanced' })],
  adapters: [DENSE, withTraining({ adapters: { type: 'LoRA', rank: 1 } })],
  'a step for the GPU': [DENSE, withTraining({ device: 'Auto' })],
  'a Rows guarantee': [DENSE, { ...withTraining({}), ...ROWS_SPEC }],
  'a personal model': [
    DENSE,
    { ...withTraining({}), personalization: { type: 'Ditto', ditto: { lambda: 0.1 } } },
  ],
  'a recurrent model': [fromCorpus('gru-state-input'), withTraining({ loss: { type: 'MeanSquaredError' } })],
  'large images from a table': [buildCnn(128), withTraining({})],
  'BatchNormalization on two threads': [buildCnn(32), withTraining({ threads: 2 })],
  'an image input on two threads': [buildCnn(64, IMAGE), withTraining({ threads: 2 })],
  'an image input with a frozen backbone': [
    buildCnn(64, IMAGE),
    withTraining({ frozenParameters: ['first', 'scale', 'shift', 'depthwise', 'bias'] }),
  ],
  trees: [
    await buildBaseModel(loadReleased),
    { ...withTraining({}), completion: { minUpdates: 5 }, trainer: { type: 'Trees', trees: { depth: 2 } } },
  ],
}

const { readProposal } = await load<typeof Proposals>('site-agent/review/proposal.ts')
const { getCompileSettings } = await load<typeof Types>('hub/campaign-types/index.ts')
const { getCompiler } = await load<typeof Compilers>('hub/campaign-types/compilers.ts')
const { createOutputWriter } = await load<typeof Outputs>('hub/compiler/output.ts')
const { putGraphs } = await load<typeof Graphs>('hub/campaigns/put-graphs.ts')

/** Takes the steps of site-agent/review/compile-process.ts. */
async function compile(model: Uint8Array, spec: object): Promise<object> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-bits-'))
  const file = join(folder.path, 'model.onnx')
  await writeFile(file, model)
  const planned = getCompileSettings(readProposal(anAssignment(spec)).plan, {})
  // The hub and the site replace the scheme of class weights with the numbers that follow from the survey.
  const settings = { ...planned, configuration: planned.configuration.replace('"Balanced"', '[0.5,3]') }
  const output = createOutputWriter(join(folder.path, 'output'))
  const put = async (written: unknown) => {
    const { path, byteLength: size } = written as OutputFile
    return { digest: await computeFileDigest(path), size }
  }
  return await putGraphs({ put }, await getCompiler(settings.type).compile(file, settings, output))
}

const results: Record<string, object> = {}
for (const [name, [model, spec]] of Object.entries(CASES)) results[name] = await compile(model, spec)
process.stdout.write(JSON.stringify(results))
