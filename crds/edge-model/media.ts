// spec.inputs[].image and .audio of an EdgeModel. training/data/media.ts resolves them against the model's shape.
import * as z from 'zod'
import { rule, validations } from '../common/rules.ts'

const side = (): z.ZodInt => z.int().min(1).max(4096)
const perChannel = (value: z.ZodNumber) =>
  z.array(value).min(1).max(3).meta({ 'x-kubernetes-list-type': 'atomic' }).optional()

export const Image = z
  .object({
    resize: side()
      .optional()
      .describe(
        "Scales the shorter side to this many pixels, and then crops the center. If unset, the whole image is stretched to the model's input size.",
      ),
    crop: side()
      .optional()
      .describe("Side of the square crop after resize. Default: the model's input size."),
    height: side().optional().describe('Input height, for a model that takes any size.'),
    width: side().optional().describe('Input width, for a model that takes any size.'),
    layout: z
      .enum(['ChannelsFirst', 'ChannelsLast'])
      .optional()
      .describe("Position of the channel axis. Default: the axis of the model's input that has size 1 or 3."),
    interpolation: z
      .enum(['Bilinear', 'Bicubic'])
      .optional()
      .describe("Resizing filter, antialiased as torchvision's is. Default: Bilinear."),
    bitDepth: z
      .int()
      .min(8)
      .max(16)
      .optional()
      .describe(
        'Bits per channel in the files: 8, or 16 as from thermal cameras. Files of another depth are rejected. Default: 8.',
      ),
    divideBy: z
      .number()
      .gt(0)
      .max(1e15)
      .optional()
      .describe(
        'Divisor of the pixel values. Set 1 for a model that rescales by itself. Default: 255, or 65535 with bitDepth 16.',
      ),
    mean: perChannel(z.number().min(-1e15).max(1e15)).describe(
      'Subtracted after the division: one value, or one each for red, green and blue. Default: 0.',
    ),
    std: perChannel(z.number().gt(0).max(1e15)).describe(
      'Divisor after mean is subtracted: one value, or one for each channel. Default: 1.',
    ),
  })
  .meta(
    validations(
      rule(
        '!has(self.crop) || has(self.resize)',
        'requires resize; to stretch the image, set height and width',
        {
          fieldPath: '.crop',
        },
      ),
      rule(
        '!has(self.crop) || !has(self.resize) || self.crop <= self.resize',
        'must not be larger than resize',
        { fieldPath: '.crop' },
      ),
      rule(
        '!has(self.crop) || !(has(self.height) || has(self.width))',
        'cannot be used with height or width',
        {
          fieldPath: '.crop',
        },
      ),
      rule('!has(self.bitDepth) || self.bitDepth in [8, 16]', 'must be 8 or 16', { fieldPath: '.bitDepth' }),
      ...['mean', 'std'].map((field) =>
        rule(`!has(self.${field}) || self.${field}.size() != 2`, 'must have 1 or 3 values', {
          fieldPath: `.${field}`,
        }),
      ),
    ),
  )
  .describe(
    'A sample is a JPEG, PNG, WebP, TIFF or BMP image. The normalization is built into the model, so inference requests send a file or raw pixels.',
  )

export const Audio = z
  .object({
    sampleRate: z
      .int()
      .min(1)
      .max(384_000)
      .describe('Samples per second that the model takes. Files are resampled.'),
    seconds: z
      .number()
      .gt(0)
      .max(86_400)
      .optional()
      .describe("Length that recordings are cut or padded to. Default: the model's input size."),
  })
  .describe('A sample is a WAV, FLAC or MP3 recording, mixed to mono, with values from -1 to 1.')
