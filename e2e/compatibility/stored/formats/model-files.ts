// What 0.3.0 added to model files and their deltas.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Delta from '#federation/artifact/model-delta.ts'
import { computeDigest } from '#util/digest.ts'
import type * as Safetensors from '#util/safetensors/file.ts'
import type * as Description from '#training/data/data-description.ts'
import type * as Losses from '#training/onnx/loss-graph.ts'
import type * as Metadata from '#training/onnx/proto/metadata.ts'
import type * as Serialize from '#training/onnx/proto/serialize.ts'
import type * as Onnx from '#training/onnx/read.ts'
import type * as Tensors from '#training/onnx/tensor-record.ts'
import type * as Recorded from '#training/testing/recorded.ts'
import type * as Recipes from '#training/tflite/recipe.ts'

import { MODELS } from '../../behaviour/corpus/models.ts'
import type { Formats, Load } from '../format.ts'
import { makeModel } from './earlier.ts'
import { LINEAR } from './graphs.ts'

const IMAGE = { height: 8, width: 8, channels: 3, resize: 10, bitDepth: 16 } as const
const DESCRIPTION: Description.DataDescription = {
  columns: [{ name: 'spectrum', size: 4 }],
  image: { ...IMAGE, layout: 'ChannelsLast', interpolation: 'Bicubic' },
  audio: { sampleRate: 8000, samples: 4000 },
  steps: 2,
  ignore: [-1, 'none'],
  anomaly: { threshold: 0.7 },
}

async function makeHalfWeights(load: Load, step: number): Promise<Uint8Array> {
  const { encodeSafetensors } = await load<typeof Safetensors>('libraries/util/safetensors/file.ts')
  const codes = Uint16Array.from(
    { length: 512 },
    (_, index) => 0x3c00 + index + (index % 50 === 0 ? step : 0),
  )
  const data = new Uint8Array(codes.buffer)
  return encodeSafetensors(
    (['F16', 'BF16'] as const).map((dtype) => ({ name: dtype, dtype, shape: [512], data })),
  )
}

const readModel = async (folder: string, name = 'model.onnx') => await readFile(join(folder, name))

export const MODEL_FILE_FORMATS: Formats = {
  TRH1: {
    write: async (load, folder) => {
      const { encodeModelDelta } = await load<typeof Delta>('libraries/federation/artifact/model-delta.ts')
      const delta = await encodeModelDelta(await makeHalfWeights(load, 0), await makeHalfWeights(load, 1))
      await writeFile(join(folder, 'delta'), delta ?? '')
    },
    read: async (load, folder) => {
      const { applyModelDelta } = await load<typeof Delta>('libraries/federation/artifact/model-delta.ts')
      const delta = await readFile(join(folder, 'delta'))
      const next = await makeHalfWeights(load, 1)
      const applied = await applyModelDelta(await makeHalfWeights(load, 0), delta, next.length)
      return { magic: delta.toString('latin1', 0, 4), isNext: Buffer.from(applied).equals(next) }
    },
  },
  'tributary.data with media and label settings': {
    write: async (load, folder) => {
      const { withDescription } = await load<typeof Description>(
        'libraries/training/data/data-description.ts',
      )
      await writeFile(join(folder, 'model.onnx'), withDescription(LINEAR, DESCRIPTION))
    },
    read: async (load, folder) =>
      (await load<typeof Description>('libraries/training/data/data-description.ts')).descriptionIn(
        await readModel(folder),
      ),
  },
  'tributary.loss.v1': {
    write: async (load, folder) => {
      const { detachLoss } = await load<typeof Losses>('libraries/training/onnx/loss-graph.ts')
      const { serializeModel } = await load<typeof Serialize>('libraries/training/onnx/proto/serialize.ts')
      const { decodeModel } = await load<typeof Onnx>('libraries/training/onnx/read.ts')
      const model = decodeModel(MODELS['output-named-loss']?.onnx ?? new Uint8Array())
      detachLoss(model, { output: 'loss', labels: ['target'] })
      await writeFile(join(folder, 'model.onnx'), serializeModel(model))
    },
    read: async (load, folder) => {
      const onnx = await load<typeof Onnx>('libraries/training/onnx/read.ts')
      const file = await readModel(folder)
      const { output, labels } = onnx.readModel(file).storedLoss ?? {}
      const nodes = onnx.decodeWithLoss(file).graph?.node ?? []
      return {
        output,
        labels,
        nodes: nodes.map((node) => [node.opType, ...node.input, ...node.output].join(' ')),
      }
    },
  },
  'tributary.tflite': {
    write: async (load, folder) => {
      const recipes = await load<typeof Recipes>('libraries/training/tflite/recipe.ts')
      const { withMetadata } = await load<typeof Metadata>('libraries/training/onnx/proto/metadata.ts')
      const head = { bytes: Buffer.from('TFL3') }
      const tail = { bytes: Buffer.from('end') }
      const recipe = recipes.writeRecipe([head, { bytes: new Uint8Array(), initializer: 'w' }, tail])
      const imported = withMetadata(makeModel(0), recipes.SOURCE_KEY, recipe)
      const forms = { 'model.onnx': recipe, 'omitted.onnx': recipes.writeOmission('no such operator') }
      for (const [name, form] of Object.entries(forms))
        await writeFile(join(folder, name), withMetadata(imported, recipes.FORM_KEY, form))
    },
    read: async (load, folder) => {
      const { applyRecipe, FORM_KEY, readOmission, SOURCE_KEY } = await load<typeof Recipes>(
        'libraries/training/tflite/recipe.ts',
      )
      const file = await readModel(folder)
      const digests = [FORM_KEY, SOURCE_KEY]
        .map((key) => applyRecipe(file, key))
        .map((form) => form && computeDigest(form))
      return { digests, omission: readOmission(await readModel(folder, 'omitted.onnx')) }
    },
  },
  'tributary.tensors': {
    // The Python package writes this record. Each release contains a file that its package wrote with PyTorch.
    write: async (load, folder) => {
      const { recordedFile } = await load<typeof Recorded>('libraries/training/testing/recorded.ts')
      await writeFile(join(folder, 'model.safetensors'), recordedFile('net.safetensors'))
    },
    read: async (load, folder) => {
      const { decodeSafetensors } = await load<typeof Safetensors>('libraries/util/safetensors/file.ts')
      const { parseTensorRecord, TENSOR_RECORD } = await load<typeof Tensors>(
        'libraries/training/onnx/tensor-record.ts',
      )
      const { metadata } = decodeSafetensors(await readModel(folder, 'model.safetensors'))
      const { names, tied, frozen, buffers } = parseTensorRecord(metadata[TENSOR_RECORD] ?? '')
      return { names, tied: [...tied], frozen: [...frozen], buffers: [...buffers] }
    },
  },
}
