// Every model that Tributary hands out must be recognized as untrained, also once the hub has admitted it.
import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { toBinary } from '@bufbuild/protobuf'
import { ModelProtoSchema } from 'onnx-buf'
import { expect, it } from 'vitest'
import { parse } from 'yaml'

import { buildModel, type ModelRequest } from '#cli/init/model/build-model.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { prepareForServing } from '#training/data/data.ts'
import { hasGeneratedWeights, hashWeights } from '#training/data/generated-weights.ts'
import { decodeModel } from '#training/onnx/read.ts'

/** Changes the last tensor, as any training does. */
function train(file: Uint8Array): Uint8Array {
  const model = decodeModel(Uint8Array.from(file))
  model.graph?.initializer.findLast(({ name }) => /bias|weight/.test(name))?.rawData.fill(1, 0, 4)
  return toBinary(ModelProtoSchema, model)
}

it.each(globSync('*/*.onnx', { cwd: import.meta.dirname }))('recognizes %s until it is trained', (path) => {
  const file = readFileSync(join(import.meta.dirname, path))
  const name = basename(path, '.onnx').replace('model', 'edge')
  const manifest = readFileSync(
    join(import.meta.dirname, dirname(path), `manifests/${name}-model.yaml`),
    'utf8',
  )
  const data = serializeDataSpec(EdgeModelSpec.parse((parse(manifest) as { spec: unknown }).spec))
  const hint = `add ${hashWeights(decodeModel(file).graph?.initializer ?? [])} to generated-weights.ts`
  const files = [file, prepareForServing(file, data), train(file)]
  expect(files.map(hasGeneratedWeights), hint).toEqual([true, true, false])
})

it.each<Pick<ModelRequest, 'task' | 'isLinear' | 'window'>>([
  { task: 'classification' },
  { task: 'regression', isLinear: true },
  { task: 'forecast', window: { rows: 4, labelInput: 0 } },
  { task: 'forecast', window: { rows: 4, labelInput: 0 }, isLinear: true },
  { task: 'anomalies' },
])('recognizes the built-in model for %j until it is trained', (request) => {
  const file = buildModel({ ...request, inputs: 2, outputs: 1, rows: 100 })
  const columns = ['a', 'b'].map((name) => ({ name, learnt: { scale: true } }))
  const window = request.window && { rows: 4, order: 'RowsFirst' }
  const data = JSON.stringify({ columns, window, ...(request.task === 'anomalies' && { reconstruct: true }) })
  expect([file, prepareForServing(file, data), train(file)].map(hasGeneratedWeights)).toEqual([
    true,
    true,
    false,
  ])
})
