// Command lines that the manual documents.
import { type CommandCase, readCorpusFile } from './cases.ts'
import { MODELS } from './models.ts'
import { encodeModel, node, value, weight } from './onnx.ts'
import { TREE } from './served-models.ts'

/** It takes the channels first, but channels-last.npz has them last: `x` is [20, 2, 2, 3]. */
const FLATTENING = encodeModel({
  inputs: [value('x', ['N', 3, 2, 2])],
  outputs: [value('y', ['N', 2])],
  nodes: [node('flat = Flatten x'), node('y = MatMul flat w')],
  initializers: [weight('w', 12, 2)],
})

const SAMPLES = `a,b,c,d,label\n${Array.from({ length: 20 }, (_, n) => `${n % 3},${n % 5},${n % 2},1,${n % 2}\n`).join('')}`

/** Column `b` has a value in 8 training rows, which the windows repeat often enough for the survey. */
const SPARSE = {
  samples: `a,b,label\n${Array.from({ length: 150 }, (_, n) => `${n % 7},${n % 15 === 7 ? n : ''},${n % 2}\n`).join('')}`,
  inputs: `  inputs:
    - columns: [{ name: a }, { name: b, scale: { type: Standard }, missing: { type: Mean } }]
      window: { rows: 4, order: RowsFirst }
`,
  model: encodeModel({
    inputs: [value('x', ['N', 4, 2])],
    outputs: [value('y', ['N', 2])],
    nodes: [node('flat = Flatten x'), node('y = MatMul flat w')],
    initializers: [weight('w', 8, 2)],
  }),
}

const COLUMNS = ['a', 'b', 'c', 'd'].map((name) => ({ name }))

const TREES = {
  samples: `a,b,c,d,label\n${Array.from({ length: 120 }, (_, n) => `${n % 11},${n % 5},${n % 7},${n % 3},${Number(n % 11 > 5)}\n`).join('')}`,
  inputs: `  inputs: ${JSON.stringify([{ columns: COLUMNS }])}\n  outputs: [{ holds: Logits }]\n`,
  trainer: '  trainer: { type: Trees, trees: { depth: 2, histograms: Plain } }\n',
  model: encodeModel({
    ...TREE,
    metadata: { 'tributary.data': JSON.stringify({ columns: COLUMNS, classes: ['ok', 'worn', 'broken'] }) },
  }),
}

/** Keyed by path, relative to the command's working directory. */
export const COMMAND_FILES: Readonly<Record<string, string | Uint8Array | undefined>> = {
  'model.onnx': MODELS['dense']?.onnx,
  'lstm.onnx': MODELS['lstm-state-inputs']?.onnx,
  'fixed32.onnx': MODELS['dynbatch-fixed32']?.onnx,
  'argmax.onnx': MODELS['argmax-only']?.onnx,
  'varying.onnx': MODELS['varying-length']?.onnx,
  'with-loss.onnx': MODELS['output-named-loss']?.onnx,
  'packet-loss.onnx': MODELS['prediction-named-loss']?.onnx,
  'settings.json': JSON.stringify({
    loss: { type: 'Huber', delta: 0.5 },
    optimizer: { type: 'AdamW', weightDecay: 0.05 },
    gradientClipping: { type: 'Norm', maximum: 1 },
    objective: { type: 'Proximal', mu: 0.01 },
    batchSize: 32,
    frozen: ['w1'],
  }),
  'campaign/manifests/all.yaml': readCorpusFile('campaign.yaml'),
  'campaign/model.onnx': MODELS['dense']?.onnx,
  'campaign/data/device-1/samples.csv': SAMPLES,
  'campaign/test.csv': SAMPLES,
  'arrays/manifests/all.yaml': readCorpusFile('campaign.yaml').toString().replace('.csv', '.npz'),
  'arrays/model.onnx': FLATTENING,
  'arrays/data/device-1/samples.npz': readCorpusFile('channels-last.npz'),
  'sparse/manifests/all.yaml': readCorpusFile('campaign.yaml')
    .toString()
    .replace('  serving:', `${SPARSE.inputs}  serving:`),
  'sparse/model.onnx': SPARSE.model,
  'sparse/data/device-1/samples.csv': SPARSE.samples,
  'trees/manifests/all.yaml': readCorpusFile('campaign.yaml')
    .toString()
    .replace('  serving:', `${TREES.inputs}  serving:`)
    .replace('  training:', `${TREES.trainer}  training:`),
  'trees/model.onnx': MODELS['dense']?.onnx,
  'trees/data/device-1/samples.csv': TREES.samples,
  'tree.onnx': TREES.model,
  'table.csv': TREES.samples,
  'new.csv': 'id,d,c,b,a\n007,0,0,0,0.5\n008,0,0,0,2\n',
  'untidy/manifests/all.yaml': readCorpusFile('campaign.yaml'),
  'untidy/model.onnx': MODELS['dense']?.onnx,
  'untidy/data/device-1/samples.csv': SAMPLES,
  'untidy/test.txt': 'try a lower learning rate\n',
}

const TOOL = 'cli/main.ts'
const EDGE = 'edge-agent/main.ts'
const TRAINING = '--out out --loss SoftmaxCrossEntropy --optimizer Adam'

const CASES: readonly CommandCase[] = [
  { line: `${TOOL} model inspect lstm.onnx` },
  { line: `${TOOL} model inspect fixed32.onnx` },
  { line: `${TOOL} model inspect argmax.onnx` },
  { line: `${TOOL} model compile model.onnx ${TRAINING} --batch-size 32` },
  { line: `${TOOL} model pack lstm.onnx --out packed.onnx` },
  { line: `${TOOL} --version` },
  { line: `${TOOL} --help`, prints: 'help' },
  { line: `${TOOL} watch --help`, prints: 'help' },
  { line: `${TOOL} run --help`, prints: 'help' },
  { line: `${TOOL} help site`, prints: 'help' },
  { line: `${TOOL} model inspect model.onnx --output y --frozen w1 b* --json`, prints: 'json' },
  { line: `${TOOL} model inspect with-loss.onnx --output loss --json`, prints: 'json' },
  { line: `${TOOL} model inspect packet-loss.onnx` },
  { line: `${TOOL} model compile model.onnx ${TRAINING} --batch-size 8 --memory-limit 64Mi --threads 2` },
  { line: `${TOOL} model compile model.onnx --out out --configuration settings.json` },
  { line: `${TOOL} model pack varying.onnx --out packed.onnx --size T=3` },
  { line: `${TOOL} check campaign/manifests/all.yaml` },
  { line: `${TOOL} new digits mine --devices a b c` },
  { line: `${TOOL} simulate campaign --csv rounds.csv --plot rounds.svg` },
  { line: `${TOOL} simulate untidy` },
  { line: `${TOOL} simulate arrays` },
  { line: `${TOOL} simulate sparse` },
  { line: `${TOOL} simulate trees --skip-alone --out out` },
  { line: `${TOOL} init mine --data table.csv --label label --nodes 2 --model linear --group none` },
  { line: `${TOOL} predict tree.onnx new.csv --keep id`, prints: 'csv' },
  { line: `${TOOL} run campaign --out out` },
  { line: `${EDGE} --help`, prints: 'help' },
  { line: `${EDGE} agent --help`, prints: 'help' },
]

export const COMMANDS: Readonly<Record<string, CommandCase>> = Object.fromEntries(
  CASES.map((each) => [each.line, each]),
)
