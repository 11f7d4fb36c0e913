// Tiny image and audio models, and files for them. A color's name is the class that the image models give it.
import { encodePng } from '#data-readers/media/encode.ts'
import { applyDataSettings } from '#training/data/data.ts'
import { ints } from '#training/graph/graph.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

const COLORS = ['red', 'green', 'blue']

/** The output y has the mean of each channel. */
export function colorModel(image: object = {}, batch: number | string = 'batch'): Uint8Array {
  const nodes = [node('GlobalAveragePool', ['x'], 'means'), node('Flatten', ['means'], 'y')]
  const model = modelBytes({ nodes, initializers: {}, inputs: [x(batch, 3, 4, 4)] })
  return applyDataSettings(model, JSON.stringify({ image, classes: COLORS }))
}

/** Segments an image of 2 × 2 pixels by each pixel's strongest channel. */
export function maskModel(): Uint8Array {
  const model = modelBytes({
    nodes: [node('Relu', ['x'], 'y')],
    initializers: {},
    inputs: [x('batch', 3, 2, 2)],
  })
  return applyDataSettings(model, JSON.stringify({ image: {}, classes: COLORS, ignore: [255] }))
}

/** The output y is the mean of one second at 100 Hz. */
export function levelModel(): Uint8Array {
  const nodes = [node('ReduceMean', ['x'], 'y', { axes: ints([1]) })]
  const model = modelBytes({ nodes, initializers: {}, inputs: [x('batch', 100)] })
  return applyDataSettings(model, JSON.stringify({ audio: { sampleRate: 100 } }))
}

/** `getColor` returns an index of COLORS. */
export function drawPixels(
  width: number,
  height: number,
  getColor: (column: number, row: number) => number,
): Parameters<typeof encodePng>[0] {
  const data = Uint8Array.from({ length: 3 * width * height }, (_, at) => {
    const pixel = Math.floor(at / 3)
    return getColor(pixel % width, Math.floor(pixel / width)) === at % 3 ? 255 : 0
  })
  return { width, height, channels: 3, data } as const
}

export function plainPng(color: string): Buffer {
  return encodePng(drawPixels(8, 8, () => COLORS.indexOf(color)))
}
