// Writes campaign folders of tiny images or recordings, with a model that can learn them in a few steps.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { encodePng, encodeWav } from '#data-readers/media/encode.ts'
import { filled, modelBytes, type ModelParts, node, x } from '#training/testdata/models.ts'

type Files = Readonly<Record<string, string | Uint8Array>>
type Fields = Record<string, unknown>

interface MediaJob {
  readonly model: ModelParts
  readonly modelSpec: Fields
  readonly labels: object
  /** Returns the files of one device. Different seeds give different contents. */
  readonly makeFiles: (seed: number) => Files
}

const SIDE = 4
const CLASSES = ['red', 'green']
const PER_CLASS = 6

const range = (length: number): number[] => Array.from({ length }, (_, index) => index)

/** Lights the channel that `getClass` returns for each pixel. The blue channel makes files distinct. */
function makeImage(getClass: (pixel: number) => number, blue: number): Buffer {
  const pixels = range(SIDE * SIDE).flatMap((pixel) => [
    255 - 255 * getClass(pixel),
    255 * getClass(pixel),
    blue,
  ])
  return encodePng({ width: SIDE, height: SIDE, channels: 3, data: Uint8Array.from(pixels) })
}

function makeClassFolders(extension: string, make: (label: number, variant: number) => Uint8Array) {
  return (seed: number): Files =>
    Object.fromEntries(
      CLASSES.flatMap((name, label) =>
        range(PER_CLASS).map((index) => [
          `${name}/${index}.${extension}`,
          make(label, PER_CLASS * seed + index),
        ]),
      ),
    )
}

const pixelScores = {
  initializers: { kernel: filled(0, 2, 3, 1, 1), bias: filled(0, 2) },
  inputs: [x('batch', 3, SIDE, SIDE)],
}
const outputs = [{ classes: CLASSES }]

export const IMAGES: MediaJob = {
  model: {
    ...pixelScores,
    nodes: [
      node('Conv', ['x', 'kernel', 'bias'], 'scores'),
      node('GlobalAveragePool', ['scores'], 'mean'),
      node('Flatten', ['mean'], 'y'),
    ],
  },
  modelSpec: { inputs: [{ image: {} }], outputs },
  labels: { type: 'Folder' },
  makeFiles: makeClassFolders('png', (label, variant) => makeImage(() => label, variant)),
}

export const TABLE: MediaJob = {
  ...IMAGES,
  labels: { type: 'Table', file: 'labels.csv' },
  makeFiles(seed) {
    const files = Object.entries(IMAGES.makeFiles(seed))
    const rows = files.map(([name], index) => `${index}.png,${dirname(name)}\n`)
    return {
      ...Object.fromEntries(files.map(([, content], index) => [`images/${index}.png`, content])),
      'labels.csv': `file,label\n${rows.join('')}`,
    }
  },
}

/** The label is 1000 for red and 3000 for green. */
export const REGRESSION: MediaJob = {
  ...TABLE,
  model: { ...IMAGES.model, initializers: { kernel: filled(0, 1, 3, 1, 1), bias: filled(0, 1) } },
  modelSpec: { ...IMAGES.modelSpec, outputs: [{ column: 'label', scale: { type: 'Standard' } }] },
  makeFiles(seed) {
    const files = TABLE.makeFiles(seed)
    const table = String(files['labels.csv'])
    return { ...files, 'labels.csv': table.replaceAll('red', '1000').replaceAll('green', '3000') }
  },
}

/** A quarter of the pixels are green. */
export const MASKS: MediaJob = {
  ...IMAGES,
  model: { ...pixelScores, nodes: [node('Conv', ['x', 'kernel', 'bias'], 'y')] },
  labels: { type: 'Masks', directory: 'masks' },
  makeFiles: (seed) =>
    Object.fromEntries(
      range(PER_CLASS).flatMap((index) => {
        const getClass = (pixel: number): number => Number(pixel % SIDE === index % SIDE)
        const data = Uint8Array.from(range(SIDE * SIDE), getClass)
        return [
          [`images/${index}.png`, makeImage(getClass, PER_CLASS * seed + index)],
          [`masks/${index}.png`, encodePng({ width: SIDE, height: SIDE, channels: 1, data })],
        ]
      }),
    ),
}

/** The top row of each mask is ignored, and all of the first mask. */
export const IGNORING_MASKS: MediaJob = {
  ...MASKS,
  modelSpec: { ...MASKS.modelSpec, outputs: [{ classes: CLASSES, ignore: [255] }] },
  makeFiles(seed) {
    const masks = range(PER_CLASS).map((index) => {
      const data = Uint8Array.from(range(SIDE * SIDE), (pixel) =>
        index === 0 || pixel < SIDE ? 255 : Number(pixel % SIDE === index % SIDE),
      )
      return [`masks/${index}.png`, encodePng({ width: SIDE, height: SIDE, channels: 1, data })] as const
    })
    return { ...MASKS.makeFiles(seed), ...Object.fromEntries(masks) }
  },
}

export const AUTOENCODER: MediaJob = {
  ...IMAGES,
  model: { ...MASKS.model, initializers: { kernel: filled(0, 3, 3, 1, 1), bias: filled(0, 3) } },
  modelSpec: {
    inputs: [{ image: { mean: [0.5], std: [0.5] } }],
    outputs: [{ reconstruct: true, anomalyQuantile: 0.5 }],
  },
  labels: { type: 'None' },
}

/** The class is the sign of a constant signal. */
export const AUDIO: MediaJob = {
  model: {
    nodes: [node('Gemm', ['x', 'weight', 'bias'], 'y')],
    initializers: { weight: filled(0, 80, 2), bias: filled(0, 2) },
    inputs: [x('batch', 80)],
  },
  modelSpec: { inputs: [{ audio: { sampleRate: 8000 } }], outputs },
  labels: { type: 'Folder' },
  makeFiles: makeClassFolders('wav', (label, variant) =>
    encodeWav(new Float32Array(80).fill(label - 0.5 + variant / 1000), 8000),
  ),
}

export const TRAINING = {
  loss: { type: 'SoftmaxCrossEntropy' },
  optimizer: { type: 'SGD', learningRate: 1 },
  batchSize: 4,
  epochs: 3,
}

export function writeFiles(dir: string, files: Files): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true })
    writeFileSync(join(dir, path), content)
  }
}

/** Writes the devices a and b, and a test set. `round` and `dataset` override fields of the manifests. */
export function writeMediaFolder(
  folder: string,
  { model, modelSpec, labels, makeFiles }: MediaJob,
  { round = {}, dataset = {} }: { readonly round?: Fields; readonly dataset?: Fields } = {},
): void {
  const datasets = [{ name: 'digits', hostPath: '/srv/images', files: '**/*', labels, ...dataset }]
  writeFiles(folder, {
    'profile.json': JSON.stringify(minimalProfile({ datasets })),
    'model.json': JSON.stringify(minimalModel(modelSpec)),
    'round.json': JSON.stringify(minimalRound({ rounds: 1, training: TRAINING, ...round })),
    'model.onnx': modelBytes(model),
  })
  for (const [seed, dir] of ['data/a', 'data/b', 'test'].entries())
    writeFiles(join(folder, dir), makeFiles(seed))
}
