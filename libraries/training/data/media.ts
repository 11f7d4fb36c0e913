/*
 * Image and audio inputs. The hub and the training pods resolve an EdgeModel's settings against the model's input shape
 * with the same functions, and agents read the result from the model, so all three preprocess a file alike.
 */
import * as z from 'zod'

import { ModelError } from '../errors.ts'
import { formatEntry, type InputTarget } from './input-target.ts'

const MAX_IMAGE_SIDE = 4096
const MAX_AUDIO_SAMPLES = 2 ** 22
export const MAX_SAMPLE_RATE = 384_000

const Side = z.int().min(1).max(MAX_IMAGE_SIDE)
const Layout = z.enum(['ChannelsFirst', 'ChannelsLast'])
const Interpolation = z.enum(['Bilinear', 'Bicubic'])
const BitDepth = z.literal([8, 16])
const SampleRate = z.int().min(1).max(MAX_SAMPLE_RATE)

/** inputs[].image of an EdgeModel. */
export const ImageSettings = z.strictObject({
  resize: Side.optional(),
  crop: Side.optional(),
  height: Side.optional(),
  width: Side.optional(),
  layout: Layout.optional(),
  interpolation: Interpolation.optional(),
  bitDepth: z
    .int()
    .refine((bits) => BitDepth.safeParse(bits).success, 'expected 8 or 16')
    .optional(),
  divideBy: z.number().gt(0).optional(),
  mean: z.array(z.number()).min(1).max(3).optional(),
  std: z.array(z.number().gt(0)).min(1).max(3).optional(),
})
export type ImageSettings = z.infer<typeof ImageSettings>

/** inputs[].audio of an EdgeModel. */
export const AudioSettings = z.strictObject({ sampleRate: SampleRate, seconds: z.number().gt(0).optional() })
export type AudioSettings = z.infer<typeof AudioSettings>

/** training.augmentation of a FederatedRound. */
export const Augmentation = z.strictObject({
  horizontalFlip: z.boolean().optional(),
  randomCropPixels: z.int().min(1).max(256).optional(),
  brightness: z.number().gt(0).max(1).optional(),
  contrast: z.number().gt(0).max(1).optional(),
  shiftSeconds: z.number().gt(0).optional(),
  gainDecibels: z.number().gt(0).max(40).optional(),
})
export type Augmentation = z.infer<typeof Augmentation>

/** How a file becomes the model's input, whose values are raw pixels. Stored in published models. */
export const ImageDescription = z.object({
  height: Side,
  width: Side,
  channels: z.literal([1, 3]),
  layout: Layout,
  /** Length of the shorter side before the center crop. If absent, the whole image is stretched to height × width. */
  resize: Side.optional(),
  interpolation: Interpolation,
  bitDepth: BitDepth,
})
export type ImageDescription = z.infer<typeof ImageDescription>

/** The model takes `samples` mono values in −1…1. Stored in published models. */
export const AudioDescription = z.object({
  sampleRate: SampleRate,
  samples: z.int().min(1).max(MAX_AUDIO_SAMPLES),
})
export type AudioDescription = z.infer<typeof AudioDescription>

/** Has at most one entry. A DataDescription is one. */
export interface MediaDescription {
  readonly image?: ImageDescription | undefined
  readonly audio?: AudioDescription | undefined
}

export interface MediaSettings {
  readonly image?: ImageSettings | undefined
  readonly audio?: AudioSettings | undefined
}

/** An input's shape, with the batch axis first. A dynamic axis is anything but a positive number. */
type InputShape = readonly (number | string | undefined)[]
type Axis = number | undefined

/** Throws a ModelError that names the field if the settings do not fit the shape. */
export function resolveMedia(settings: MediaSettings & InputTarget, shape: InputShape): MediaDescription {
  const { image, audio } = settings
  const axes = shape.slice(1).map((size) => (typeof size === 'number' && size > 0 ? size : undefined))
  if (image) return { image: resolveImage({ ...image, path: `${formatEntry(settings)}.image` }, axes) }
  return audio ? { audio: resolveAudio({ ...audio, path: `${formatEntry(settings)}.audio` }, axes) } : {}
}

/** `path` names the settings in errors. */
export type Located<Settings> = Settings & { readonly path: string }

const formatShape = (axes: readonly Axis[]): string =>
  `[${['batch', ...axes.map((size) => size ?? '?')].join(', ')}]`

function resolveImage(settings: Located<ImageSettings>, axes: readonly Axis[]): ImageDescription {
  const { resize, interpolation = 'Bilinear' } = settings
  const { layout, channels, sides } = findImageAxes(settings, axes)
  const height = resolveSide(settings, 'height', sides[0])
  const width = resolveSide(settings, 'width', sides[1])
  if (resize !== undefined && resize < Math.max(height, width)) {
    throw new ModelError(
      `${settings.path}.resize is ${resize}, too small for a crop of ${height} × ${width}; ` +
        `set at least ${Math.max(height, width)}, or remove it to stretch the whole image`,
    )
  }
  const bitDepth = settings.bitDepth === 16 ? 16 : 8
  return { height, width, channels, layout, ...(resize !== undefined && { resize }), interpolation, bitDepth }
}

/** A shape with two axes is a grayscale image without a channel axis. */
function findImageAxes(
  settings: Located<ImageSettings>,
  axes: readonly Axis[],
): Pick<ImageDescription, 'layout' | 'channels'> & { sides: readonly Axis[] } {
  if (axes.length === 2) return { layout: settings.layout ?? 'ChannelsFirst', channels: 1, sides: axes }
  const candidates = [
    { layout: 'ChannelsFirst', channels: axes[0], sides: axes.slice(1) },
    { layout: 'ChannelsLast', channels: axes[2], sides: axes.slice(0, 2) },
  ] as const
  const [found, other] = candidates
    .filter(({ layout }) => axes.length === 3 && layout === (settings.layout ?? layout))
    .filter(({ channels }) => channels === 1 || channels === 3)
  if (found && !other) return { ...found, channels: found.channels === 1 ? 1 : 3 }
  const takes = `the model's input has shape ${formatShape(axes)}`
  if (other) throw new ModelError(`${settings.path}: ${takes}; set layout to ChannelsFirst or ChannelsLast`)
  const expected = {
    ChannelsFirst: '[batch, channels, height, width]',
    ChannelsLast: '[batch, height, width, channels]',
  }
  const shapes = settings.layout ? expected[settings.layout] : Object.values(expected).join(' or ')
  throw new ModelError(`${settings.path}: ${takes}; expected ${shapes} with 1 or 3 channels`)
}

function resolveSide(settings: Located<ImageSettings>, side: 'height' | 'width', fixed: Axis): number {
  const field = settings.crop === undefined ? side : 'crop'
  const size = settings[field] ?? fixed
  if (size === undefined)
    throw new ModelError(
      `${settings.path}: the model takes any ${side}; set height and width, or resize and crop`,
    )
  if (fixed !== undefined && size !== fixed)
    throw new ModelError(
      `${settings.path}.${field} is ${size}, but the model's input has ${side} ${fixed}; remove it`,
    )
  if (size > MAX_IMAGE_SIDE)
    throw new ModelError(
      `${settings.path}: the model's input has ${side} ${size}; the limit is ${MAX_IMAGE_SIDE}`,
    )
  return size
}

function resolveAudio(
  { sampleRate, seconds, path }: Located<AudioSettings>,
  axes: readonly Axis[],
): AudioDescription {
  const long = axes.filter((size) => size !== 1)
  if (long.length !== 1) {
    throw new ModelError(
      `${path}: the model's input has shape ${formatShape(axes)}; expected [batch, samples] or ` +
        '[batch, 1, samples]. Compute spectrograms inside the model',
    )
  }
  const [fixed] = long
  const samples = seconds === undefined ? fixed : Math.round(seconds * sampleRate)
  if (samples === undefined) throw new ModelError(`${path}: the model takes any length; set seconds`)
  if (fixed !== undefined && samples !== fixed) {
    throw new ModelError(
      `${path}.seconds is ${seconds}, which makes ${samples} samples at ${sampleRate} Hz, but the model takes ` +
        `${fixed}; correct sampleRate, or remove seconds`,
    )
  }
  if (samples < 2 || samples > MAX_AUDIO_SAMPLES)
    throw new ModelError(`${path} describes ${samples} samples; expected 2 to ${MAX_AUDIO_SAMPLES}`)
  return { sampleRate, samples }
}
