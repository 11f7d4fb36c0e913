/* The schema of the upload and download codec settings. It lists only implemented codecs. */
import * as z from 'zod'
import { choiceSchema, type Row, withRule } from '#training/choice.ts'
import { Protection } from '../privacy/settings.ts'
import { EncodingError } from './errors.ts'

const rank = z
  .int()
  .min(0)
  .max(32)
  .default(16)
  .describe(
    'Maximum rank of the low-rank approximation that helps to compress a matrix. The codec encodes the approximation separately, and quantizes the remainder. With 0, it quantizes the matrix directly.',
  )
const fraction = withRule(z.number().gt(0).lt(1).default(0.01), {
  cel: 'self >= 0.00001 && self <= 0.5',
  holds: (value: number) => value >= 0.00001 && value <= 0.5,
  message: 'must be from 0.00001 to 0.5',
}).describe('Fraction of the values to send.')

interface CodecRow extends Row {
  /** True if the codec drops most values. The dropped values must be added to the next update. */
  readonly needsFeedback?: true
}

export const CODECS = {
  Float32: { meaning: 'exact', parameters: {} },
  Float16: { meaning: 'half the size', parameters: {} },
  Int8: { meaning: 'unbiased quantization, relative error of about 0.015 and 0.1', parameters: { rank } },
  Int4: { meaning: 'unbiased quantization, relative error of about 0.015 and 0.1', parameters: { rank } },
  TopK: { meaning: 'the largest values', parameters: { fraction }, needsFeedback: true },
  SparseTernary: {
    meaning: 'the signs of the largest values',
    parameters: { fraction },
    needsFeedback: true,
  },
} as const satisfies Readonly<Record<string, CodecRow>>

/** Codecs that need error feedback. */
export const BIASED = Object.entries<CodecRow>(CODECS).flatMap(([type, row]) =>
  row.needsFeedback ? [type] : [],
)

export const UploadCodec = choiceSchema(CODECS)
export type UploadCodec = z.infer<typeof UploadCodec>

const upload = z
  .strictObject({
    codec: UploadCodec.default({ type: 'Float32' }),
    /** The node stores the encoding error and adds it to its next update. */
    errorFeedback: z.boolean().default(false),
  })
  .refine(({ codec, errorFeedback }) => errorFeedback || !BIASED.includes(codec.type), {
    path: ['errorFeedback'],
    error: `${BIASED.join(' and ')} drop most values and require errorFeedback: true`,
  })
  .refine(({ codec, errorFeedback }) => !errorFeedback || codec.type !== 'Float32', {
    path: ['errorFeedback'],
    error: 'Float32 is lossless, so errorFeedback must be false',
  })

export const Download = z.strictObject({
  type: z
    .enum(['Full', 'Delta', 'Int8', 'Int4'])
    .default('Full')
    .describe(
      "How nodes download the parameters. Full: they download all parameters in each round. Delta: a node that has the previous round's parameters downloads a lossless difference, which is one half to two thirds of the full size. Int8 and Int4: the hub quantizes each round's change, with a relative error of about 0.015 (Int8) or 0.1 (Int4), and corrects that error in the next round. A node that has the parameters of a recent round downloads only the changes since then. Int8 and Int4 also keep the agents' download small: the campaign's final model is the previous version plus one quantized change. The reported metrics include the effect of this quantization. All types except Full cost the hub a little time in each round.",
    ),
})

export type DownloadType = z.infer<typeof Download>['type']

export function isQuantized(type: DownloadType): type is 'Int8' | 'Int4' {
  return type === 'Int8' || type === 'Int4'
}

export const TransferConfiguration = z.strictObject({
  upload: upload.prefault({}),
  download: Download.prefault({}),
  /**
   * Here and not in a protobuf field, which older programs would skip: hubs, edge controllers and pods of every
   * release parse this object strictly, so those that cannot protect a campaign reject it.
   */
  protection: Protection.optional(),
})
export type TransferConfiguration = z.infer<typeof TransferConfiguration>
export type TransferConfigurationInput = z.input<typeof TransferConfiguration>

export function readTransferConfiguration(value: unknown): TransferConfiguration {
  const result = TransferConfiguration.safeParse(value)
  if (result.success) return result.data
  throw new EncodingError(`transfer configuration: ${z.prettifyError(result.error)}`)
}
