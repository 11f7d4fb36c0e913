/* Draws streets with cars and pedestrians, and labels their boxes. Each site has its own lighting and traffic. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { encodeJpeg } from '#data-readers/media/encode.ts'
import type { Pixels } from '#data-readers/media/pixels.ts'
import { Random } from '#training/random.ts'
import { type Lighting, LIGHTINGS } from '../lights/frames.ts'
import { drawBetween } from '../media-folders.ts'
import { checkNodes, type PreparedData, type PreparedFile, type PrepareRequest } from '../prepared.ts'

type Rgb = readonly [number, number, number]
/** Left, top, width and height. */
type Box = readonly [number, number, number, number]

interface Site extends Lighting {
  /** The probability that an object is a pedestrian. */
  readonly pedestrians: number
}

interface SceneObject {
  /** An index of CLASSES in detector.py. */
  readonly label: number
  readonly box: Box
}

const SITES: readonly Site[] = [
  { ...LIGHTINGS.noon, pedestrians: 0 },
  { ...LIGHTINGS.sunset, pedestrians: 0.7 },
  { ...LIGHTINGS.night, ambient: [0.5, 0.5, 0.6], noise: 12, pedestrians: 0.4 },
  { ...LIGHTINGS.fog, haze: 0.4, pedestrians: 0.5 },
]
const HEIGHT = 120
const WIDTH = 160
const HORIZON = 48
const CAR = 0
const PEDESTRIAN = 1
const FILES_PER_NODE = 150
const TEST_FILES_PER_SITE = 5
const MAX_OBJECTS = 4
const DARK: Rgb = [20, 20, 24]

/** Rectangles, as fractions of the object's box. Those without a color get the object's own. */
const PARTS: readonly (readonly (readonly [Box, Rgb?])[])[] = [
  [
    [[0.2, 0, 0.55, 0.45]],
    [
      [0.26, 0.1, 0.43, 0.28],
      [150, 180, 195],
    ],
    [[0, 0.4, 1, 0.42]],
    [[0.12, 0.68, 0.17, 0.32], DARK],
    [[0.71, 0.68, 0.17, 0.32], DARK],
  ],
  [
    [
      [0.28, 0, 0.44, 0.2],
      [190, 145, 115],
    ],
    [[0, 0.2, 1, 0.4]],
    [[0.12, 0.6, 0.3, 0.4], DARK],
    [[0.58, 0.6, 0.3, 0.4], DARK],
  ],
]

/** Objects are larger in the foreground, and never overlap. */
function placeObjects({ pedestrians }: Site, random: Random): SceneObject[] {
  const objects: SceneObject[] = []
  for (let attempt = 0; attempt < MAX_OBJECTS; attempt++) {
    const label = drawBetween(random, 0, 1) < pedestrians ? PEDESTRIAN : CAR
    const bottom = drawBetween(random, HORIZON + 18, HEIGHT)
    const scale = (bottom / HEIGHT) * drawBetween(random, 0.9, 1.1)
    const [width, height] = label === CAR ? [56 * scale, 27 * scale] : [17 * scale, 44 * scale]
    const left = drawBetween(random, 0, WIDTH - width)
    const top = bottom - height
    const isFree = objects.every(
      ({ box: [x, y, w, h] }) => left > x + w || x > left + width || top > y + h || y > bottom,
    )
    if (isFree) objects.push({ label, box: [left, top, width, height] })
  }
  return objects
}

/** Lists the rectangles from back to front. */
function composeScene(objects: readonly SceneObject[], random: Random): (readonly [Box, Rgb])[] {
  const between = (from: number, to: number): number => drawBetween(random, from, to)
  const drawColor = (from: number, to: number): Rgb => [
    between(from, to),
    between(from, to),
    between(from, to),
  ]
  const houses = Array.from({ length: 6 }, () => {
    const height = between(12, 44)
    return [[between(-10, WIDTH), HORIZON - height, between(14, 40), height], drawColor(70, 140)] as const
  })
  const offset = between(-30, 0)
  const lane = between(80, 100)
  const markings = Array.from(
    { length: 6 },
    (_, at) =>
      [
        [offset + 34 * at, lane, 18, 2],
        [190, 190, 180],
      ] as const,
  )
  const parts = objects.flatMap(({ label, box: [left, top, width, height] }) => {
    const own = drawColor(20, 220)
    return (PARTS[label] ?? []).map(
      ([[x, y, w, h], color = own]) =>
        [[left + x * width, top + y * height, w * width, h * height], color] as const,
    )
  })
  return [
    ...houses,
    [
      [0, HORIZON, WIDTH, HEIGHT],
      [85, 85, 90],
    ],
    [
      [0, HORIZON, WIDTH, 10],
      [130, 125, 120],
    ],
    ...markings,
    ...parts,
  ]
}

function drawScene(objects: readonly SceneObject[], site: Site, random: Random): Pixels<Uint8Array> {
  const { sky, ambient, haze, noise } = site
  const colors = new Array<Rgb>(HEIGHT * WIDTH).fill(sky)
  for (const [[left, top, width, height], [red, green, blue]] of composeScene(objects, random)) {
    const lit: Rgb = [red * ambient[0], green * ambient[1], blue * ambient[2]]
    const from = Math.max(0, Math.round(left))
    const to = Math.min(WIDTH, Math.round(left + width))
    for (let y = Math.round(top); y < Math.min(HEIGHT, Math.round(top + height)); y++)
      colors.fill(lit, y * WIDTH + from, y * WIDTH + to)
  }
  const data = new Uint8ClampedArray(HEIGHT * WIDTH * 3)
  colors.forEach((color, pixel) => {
    const grain = drawBetween(random, -noise, noise)
    for (const channel of [0, 1, 2] as const)
      data[3 * pixel + channel] = (1 - haze) * color[channel] + haze * sky[channel] + grain
  })
  return { height: HEIGHT, width: WIDTH, channels: 3, data: new Uint8Array(data.buffer) }
}

/** YOLO's format: the class, then center and size as fractions of the image. */
function formatLabel({ label, box: [left, top, width, height] }: SceneObject): string {
  const values = [(left + width / 2) / WIDTH, (top + height / 2) / HEIGHT, width / WIDTH, height / HEIGHT]
  return `${label} ${values.map((value) => value.toFixed(4)).join(' ')}\n`
}

async function writeScenes(
  path: string,
  sites: readonly Site[],
  count: number,
  random: Random,
): Promise<PreparedFile> {
  mkdirSync(path, { recursive: true })
  let rows = 0
  for (const site of sites) {
    for (let index = 0; index < count; index++) {
      const file = join(path, String(++rows).padStart(4, '0'))
      const objects = placeObjects(site, random)
      writeFileSync(`${file}.jpg`, await encodeJpeg(drawScene(objects, site, random)))
      writeFileSync(`${file}.txt`, objects.map(formatLabel).join(''))
    }
  }
  return { path, rows }
}

/** Nodes take the sites in turn. */
export async function prepare({ nodes, outDir, seed }: PrepareRequest): Promise<PreparedData> {
  checkNodes(nodes)
  if (nodes.includes('test')) throw new RangeError('node test: the test set has that name; choose another')
  const written = new Map<string, PreparedFile>()
  for (const [index, node] of nodes.entries()) {
    const at = index % SITES.length
    const random = new Random(seed, index + 1)
    written.set(node, await writeScenes(join(outDir, node), SITES.slice(at, at + 1), FILES_PER_NODE, random))
  }
  const test = await writeScenes(join(outDir, 'test'), SITES, TEST_FILES_PER_SITE, new Random(seed))
  return { nodes: written, test }
}
