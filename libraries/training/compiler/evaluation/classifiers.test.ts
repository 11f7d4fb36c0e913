// Tree ensembles in the forms that XGBoost, LightGBM and scikit-learn export.
import { fromBinary, toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { expect, it } from 'vitest'

import { type Attributes, int, ints, type Node } from '../../graph/graph.ts'
import { readModel } from '../../onnx/read.ts'
import { modelBytes, node, x } from '../../testdata/models.ts'
import { admit, compile, evaluate, maxError, toSamples } from '../labels/testing/cases.ts'
import { compileEvaluation } from './compile.ts'

const floats = (value: number[]) => ({ kind: 'floats', value }) as const
const strings = (value: string[]) => ({ kind: 'strings', value }) as const

/** One split at 0, which sends a missing value to the left. Each leaf has two values. */
function describeStump(prefix: 'class' | 'target', weights: number[]): Attributes {
  return {
    nodes_treeids: ints([0, 0, 0]),
    nodes_nodeids: ints([0, 1, 2]),
    nodes_featureids: ints([0, 0, 0]),
    nodes_modes: strings(['BRANCH_LT', 'LEAF', 'LEAF']),
    nodes_values: floats([0, 0, 0]),
    nodes_truenodeids: ints([1, 0, 0]),
    nodes_falsenodeids: ints([2, 0, 0]),
    nodes_missing_value_tracks_true: ints([1, 0, 0]),
    [`${prefix}_treeids`]: ints([0, 0, 0, 0]),
    [`${prefix}_nodeids`]: ints([1, 1, 2, 2]),
    [`${prefix}_ids`]: ints([0, 1, 0, 1]),
    [`${prefix}_weights`]: floats(weights),
  }
}

/** @param opset 0 imports no standard operators */
function exportClassifier(
  opset: number,
  labels: Attributes = { classlabels_int64s: ints([0, 1]) },
  after: Node[] = [],
) {
  const attributes = { ...describeStump('class', [0.75, 0.25, 0.125, 0.875]), ...labels }
  const trees = {
    ...node('ai.onnx.ml.TreeEnsembleClassifier', ['x'], '', attributes),
    outputs: ['label', 'p'],
  }
  const outputs = ['label', after[0]?.name ?? 'p']
  const model = fromBinary(
    ModelProtoSchema,
    modelBytes({ inputs: [x('batch', 1)], nodes: [trees, ...after], outputs, opset }),
  )
  model.opsetImport = model.opsetImport.filter(({ version }) => version > 0n)
  return toBinary(ModelProtoSchema, model)
}

async function score(file: Uint8Array) {
  const compiled = await compileEvaluation(readModel(file), {})
  const samples = toSamples({ x: [-1, 1, NaN, 1], y: [0, 1, 0, 0] }, compiled.manifest, 4)
  const { loss = NaN, accuracy = NaN } = (await evaluate(compiled, samples)).metrics
  return { metrics: [loss, accuracy], warnings: compiled.warnings }
}

const LOSS_AND_ACCURACY = [-Math.log(0.75 * 0.875 * 0.75 * 0.125) / 4, 0.75]
const NAMED = exportClassifier(21, { classlabels_strings: strings(['ok', 'worn']) })
const SCORES = { ...describeStump('target', [Math.log(3), 0, 0, Math.log(7)]), n_targets: int(2) }

it.each([
  ['no standard opset', exportClassifier(0)],
  ['an old opset', exportClassifier(9, undefined, [node('Identity', ['p'], 'probabilities')])],
  [
    'a scale',
    admit(exportClassifier(0), { columns: [{ name: 'a', center: 0.5, width: 2, substitute: -1 }] }),
  ],
  ['named classes', admit(NAMED, { classes: ['ok', 'worn'] })],
  [
    'scores and a Softmax',
    modelBytes({
      inputs: [x('batch', 1)],
      nodes: [node('ai.onnx.ml.TreeEnsembleRegressor', ['x'], 'z', SCORES), node('Softmax', ['z'], 'y')],
    }),
  ],
])('evaluates trees with %s, without being told the output or the loss', async (_name, file) => {
  const { metrics, warnings } = await score(file)
  expect(maxError(metrics, LOSS_AND_ACCURACY)).toBeLessThan(1e-5)
  expect(warnings).toEqual([])
})

it('takes the votes of a forest as probabilities, although rounding leaves one below 0', async () => {
  const votes = { classlabels_int64s: ints([0, 1]), class_weights: floats([0.75, 0.25, -1e-7, 1.0000001]) }
  const file = admit(exportClassifier(21, votes), { holds: 'Probabilities' })
  const { metrics } = await score(file)
  expect([Number.isFinite(metrics[0]), metrics[1]]).toEqual([true, 0.75])
})

it('warns if the classes are declared in another order than the model has', async () => {
  const { warnings } = await score(admit(NAMED, { classes: ['worn', 'ok'] }))
  expect(warnings).toEqual([expect.stringContaining('list them in this order')])
})

it('keeps an old opset in which an operator means something else', () => {
  expect(() => readModel(exportClassifier(9, undefined, [node('Clip', ['p'], 'y')]))).toThrow('opset is 9')
})

it('names the remedy for a ZipMap, and for training by gradients', async () => {
  const zipped = exportClassifier(9, undefined, [node('ai.onnx.ml.ZipMap', ['p'], 'maps')])
  await expect(score(zipped)).rejects.toThrow('zipmap=False')
  await expect(compile(exportClassifier(0))).rejects.toThrow('trainer.type: Trees')
})
