// What 0.4.0 added to the description of a model's inputs and outputs, in model files and in compiled graphs.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Notices from '#simulation/report/notice.ts'
import type * as Description from '#training/data/data-description.ts'
import type * as Flattened from '#training/flattened-name.ts'
import type * as Manifests from '#training/manifest.ts'
import type * as Metadata from '#training/onnx/proto/metadata.ts'

import { encodeModel, node, value, weight } from '../../behaviour/corpus/onnx.ts'
import type { Formats, Load } from '../format.ts'
import { compile, LINEAR, TOLERANCE, trainStep, writeGraphs } from './graphs.ts'

const PADDED = { name: 'tokens', size: 2, optional: true, padding: { value: -1, mask: 'valid', cut: true } }
const WINDOW = { rows: 2, order: 'RowsFirst' } as const
/** Each of them alone makes the version 2. */
const DESCRIPTIONS: Readonly<Record<string, Description.DataDescription>> = {
  inputs: {
    inputs: [
      { name: 'x', columns: [PADDED, { name: 'wind', categories: ['N', 'S'] }], window: WINDOW },
      {
        name: 'photo',
        image: {
          height: 8,
          width: 8,
          channels: 3,
          layout: 'ChannelsLast',
          interpolation: 'Bicubic',
          bitDepth: 8,
        },
      },
      { name: 'sound', audio: { sampleRate: 8000, samples: 4000 } },
    ],
    classes: ['free', 'jammed'],
  },
  holds: { holds: 'Logits', threshold: 0.25 },
  padding: { columns: [PADDED] },
}

const OUTPUT = value('y', ['N', 2])
const TWO_INPUTS = encodeModel({
  inputs: [value('x', ['N', 2]), value('z', ['N', 2])],
  outputs: [OUTPUT],
  nodes: [node('h = Sub x z'), node('y = MatMul h w')],
  initializers: [weight('w', 2, 2)],
})
const FLATTENING = encodeModel({
  inputs: [value('x', ['N', 2, 3])],
  outputs: [OUTPUT],
  nodes: [node('flat = Flatten x'), node('y = MatMul flat w')],
  initializers: [weight('w', 6, 2)],
})
/** Its own loss is the binary cross-entropy. */
const BINARY = encodeModel({
  inputs: [value('x', ['N', 2]), value('target', ['N', 1])],
  outputs: [value('y', ['N', 1]), value('loss', ['N', 1])],
  nodes: ['y = MatMul x w', 'soft = Softplus y', 'linear = Mul y target', 'loss = Sub soft linear'].map(
    (text) => node(text),
  ),
  initializers: [weight('w', 2, 1)],
})

export const loadDescription = async (load: Load): Promise<typeof Description> =>
  await load<typeof Description>('libraries/training/data/data-description.ts')

export const MODEL_INPUT_FORMATS: Formats = {
  'version 2 of tributary.data': {
    write: async (load, folder) => {
      const { withDescription } = await loadDescription(load)
      for (const [name, description] of Object.entries(DESCRIPTIONS))
        await writeFile(join(folder, `${name}.onnx`), withDescription(LINEAR, description))
    },
    read: async (load, folder) => {
      const { descriptionIn } = await loadDescription(load)
      const read = async (name: string) => descriptionIn(await readFile(join(folder, `${name}.onnx`)))
      return await Promise.all(Object.keys(DESCRIPTIONS).map(read))
    },
  },
  'tributary.notice': {
    write: async (load, folder) => {
      const { withNotice } = await load<typeof Notices>('cli/libraries/simulation/report/notice.ts')
      await writeFile(join(folder, 'model.onnx'), withNotice(LINEAR, 'no guarantee'))
    },
    read: async (load, folder) => {
      const { readMetadata, NOTICE_KEY } = await load<typeof Metadata>(
        'libraries/training/onnx/proto/metadata.ts',
      )
      return readMetadata(await readFile(join(folder, 'model.onnx')), NOTICE_KEY)
    },
  },
  'graphs with named inputs': {
    tolerance: TOLERANCE,
    write: async (load, folder) => {
      const inputs = ['x', 'z'].map((name) => ({ name, columns: [{ name, size: 2 }] }))
      const model = (await loadDescription(load)).withDescription(TWO_INPUTS, { inputs })
      await writeGraphs(load, folder, await compile(load, model))
    },
    read: async (load, folder) => (await trainStep(load, folder)).found,
  },
  'tributary.flattened': {
    tolerance: TOLERANCE,
    write: async (load, folder) => writeGraphs(load, folder, await compile(load, FLATTENING)),
    read: async (load, folder) => {
      const { FLATTENED_INPUT } = await load<typeof Flattened>('libraries/training/flattened-name.ts')
      const { found, graphs } = await trainStep(load, folder)
      return { ...found, isFlattened: graphs.manifest.input.name.startsWith(FLATTENED_INPUT) }
    },
  },
  'tributary.binary_label': {
    tolerance: TOLERANCE,
    write: async (load, folder) =>
      writeGraphs(load, folder, await compile(load, BINARY, { loss: { type: 'Model' } })),
    read: async (load, folder) => {
      const { BINARY_LABEL } = await load<typeof Manifests>('libraries/training/manifest.ts')
      const { found, graphs } = await trainStep(load, folder, Float32Array.of(0, 1, 1, 1))
      return { ...found, isBinary: graphs.manifest.label.name === BINARY_LABEL }
    },
  },
}
