/* Draws traffic lights. Each site has its own lighting, and sees some colors far more often than others. */
import { encodePng } from '#data-readers/media/encode.ts'
import type { Pixels } from '#data-readers/media/pixels.ts'
import type { Random } from '#training/random.ts'
import { drawBetween, writeMediaFolders } from '../media-folders.ts'
import type { PreparedData, PrepareRequest } from '../prepared.ts'

/** From the top lamp down. */
export const COLORS = ['red', 'yellow', 'green'] as const
export type Color = (typeof COLORS)[number]
type Rgb = readonly [number, number, number]

export interface Lighting {
  readonly sky: Rgb
  /** Factor of each channel on everything that does not shine by itself. */
  readonly ambient: Rgb
  /** Share of the sky's color in every pixel. */
  readonly haze: number
  /** Amplitude of the sensor's noise. */
  readonly noise: number
}

export const LIGHTINGS = {
  noon: { sky: [150, 190, 240], ambient: [1.3, 1.3, 1.3], haze: 0.05, noise: 6 },
  sunset: { sky: [240, 130, 70], ambient: [1.5, 0.9, 0.6], haze: 0.15, noise: 10 },
  night: { sky: [12, 16, 35], ambient: [0.25, 0.25, 0.35], haze: 0, noise: 24 },
  fog: { sky: [185, 190, 195], ambient: [1, 1, 1], haze: 0.55, noise: 8 },
} as const satisfies Record<string, Lighting>

const HEIGHT = 48
const WIDTH = 40
const LAMPS: Record<Color, Rgb> = { red: [255, 50, 40], yellow: [255, 190, 40], green: [40, 240, 150] }
const HOUSING: Rgb = [40, 40, 42]
const LEAVES: Rgb = [60, 115, 55]
/** An unlit lamp still shows its color in daylight. */
const UNLIT = 0.25

interface Shape {
  readonly color: Rgb
  readonly covers: (x: number, y: number) => boolean
}

const disc = (centerX: number, centerY: number, radius: number, color: Rgb): Shape => ({
  color,
  covers: (x, y) => (x - centerX) ** 2 + (y - centerY) ** 2 < radius ** 2,
})

/** Lists the shapes from front to back. */
function composeScene(lit: Color, { ambient }: Lighting, random: Random): Shape[] {
  const between = (from: number, to: number): number => drawBetween(random, from, to)
  const shade = ([red, green, blue]: Rgb, factor = 1): Rgb => [
    red * ambient[0] * factor,
    green * ambient[1] * factor,
    blue * ambient[2] * factor,
  ]
  const centerX = between(13, 27)
  const centerY = between(20, 28)
  const pitch = between(8, 12)
  const lamps = COLORS.map((color, index) =>
    disc(
      centerX,
      centerY + (index - 1) * pitch,
      0.4 * pitch,
      color === lit ? LAMPS[color] : shade(LAMPS[color], UNLIT),
    ),
  )
  const housing: Shape = {
    color: shade(HOUSING),
    covers: (x, y) =>
      Math.abs(x - centerX) < (y > centerY + 1.6 * pitch ? 1.5 : 0.65 * pitch) && y > centerY - 1.6 * pitch,
  }
  const streetLamp = disc(between(0, WIDTH), between(0, HEIGHT), between(1, 3), [255, 215, 130])
  const tree = disc(between(0, WIDTH), between(30, 60), between(8, 20), shade(LEAVES))
  return [...lamps, housing, streetLamp, tree]
}

export function drawFrame(lit: Color, lighting: Lighting, random: Random): Pixels<Uint8Array> {
  const { sky, haze, noise } = lighting
  const shapes = composeScene(lit, lighting, random)
  const exposure = drawBetween(random, 0.75, 1.15)
  const data = new Uint8ClampedArray(HEIGHT * WIDTH * 3)
  for (let pixel = 0; pixel < HEIGHT * WIDTH; pixel++) {
    const color = shapes.find(({ covers }) => covers(pixel % WIDTH, Math.floor(pixel / WIDTH)))?.color ?? sky
    const grain = drawBetween(random, -noise, noise)
    for (const channel of [0, 1, 2] as const)
      data[3 * pixel + channel] = exposure * ((1 - haze) * color[channel] + haze * sky[channel]) + grain
  }
  return { height: HEIGHT, width: WIDTH, channels: 3, data: new Uint8Array(data.buffer) }
}

export function prepare(request: PrepareRequest): PreparedData {
  return writeMediaFolders<Color, Lighting>(request, {
    classes: COLORS,
    sites: [
      { ...LIGHTINGS.noon, counts: { red: 170, yellow: 0, green: 30 } },
      { ...LIGHTINGS.sunset, counts: { red: 110, yellow: 30, green: 60 } },
      { ...LIGHTINGS.night, counts: { red: 30, yellow: 120, green: 50 } },
      { ...LIGHTINGS.fog, counts: { red: 30, yellow: 20, green: 150 } },
    ],
    testCount: 10,
    extension: 'png',
    createFile: (color, lighting, random) => encodePng(drawFrame(color, lighting, random)),
  })
}
