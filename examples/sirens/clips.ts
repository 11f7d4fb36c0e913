/* Synthesizes street noise with and without sirens. Each site has its own noise, and hears only some kinds of siren. */
import { encodeWav } from '#data-readers/media/encode.ts'
import type { Random } from '#training/random.ts'
import { drawBetween, writeMediaFolders } from '../media-folders.ts'
import type { PreparedData, PrepareRequest } from '../prepared.ts'

const SOUNDS = ['street', 'wail', 'yelp', 'two-tone'] as const
type Sound = (typeof SOUNDS)[number]

const RATE = 8000

interface Street {
  /** Amplitude of the noise. */
  readonly level: number
  /** From 0, the hiss of rain, to nearly 1, the rumble of engines. */
  readonly rumble: number
}

const sweep = (cycles: number): number => 1 - Math.abs(2 * (cycles % 1) - 1)

/** The frequency in Hz at a time in seconds. A street has the steady tone of a horn, so a tone alone is no siren. */
const PITCHES: Record<Sound, (time: number) => number> = {
  street: () => 420,
  wail: (time) => 650 + 850 * sweep(time / 3),
  yelp: (time) => 650 + 850 * sweep(time * 3.5),
  'two-tone': (time) => (time % 0.8 < 0.4 ? 440 : 585),
}

function synthesizeClip(sound: Sound, { level, rumble }: Street, random: Random): Float32Array {
  const between = (from: number, to: number): number => drawBetween(random, from, to)
  const start = between(0, 12)
  const doppler = between(0.92, 1.08)
  const isQuiet = sound === 'street' && random.below(2) === 0
  const loudness = isQuiet ? 0 : between(0.03, 0.25)
  const noiseLevel = level * between(0.5, 1.5) * Math.sqrt(1 - rumble ** 2)
  const clip = new Float32Array(RATE)
  random.fillUniform(clip)
  let phase = 0
  let noise = 0
  return clip.map((uniform, index) => {
    phase += (2 * Math.PI * doppler * PITCHES[sound](start + index / RATE)) / RATE
    noise = rumble * noise + noiseLevel * (2 * uniform - 1)
    return noise + loudness * (Math.sin(phase) + 0.4 * Math.sin(2 * phase))
  })
}

export function prepare(request: PrepareRequest): PreparedData {
  return writeMediaFolders<Sound, Street>(request, {
    classes: SOUNDS,
    sites: [
      { level: 0.2, rumble: 0.95, counts: { street: 50, wail: 50, yelp: 20, 'two-tone': 0 } },
      { level: 0.15, rumble: 0.2, counts: { street: 40, wail: 0, yelp: 60, 'two-tone': 20 } },
      { level: 0.04, rumble: 0.8, counts: { street: 40, wail: 20, yelp: 0, 'two-tone': 60 } },
      { level: 0.25, rumble: 0.7, counts: { street: 30, wail: 30, yelp: 30, 'two-tone': 30 } },
    ],
    testCount: 10,
    extension: 'wav',
    createFile: (sound, street, random) => encodeWav(synthesizeClip(sound, street, random), RATE),
  })
}
