/*
 * How updates travel up and parameters travel down, as a campaign's plan says it. A codec is listed here only when it is
 * implemented, so a value that passes this schema can be obeyed.
 */
import { z } from 'zod'
import { configurationOf, type Row, ruled } from '#training/choice.ts'
import { EncodingError } from './errors.ts'

const rank = z
  .int()
  .min(0)
  .max(32)
  .default(16)
  .describe('Largest rank of the part of a matrix that is sent as factors; 0 switches that off.')
const fraction = ruled(z.number().gt(0).lt(1).default(0.01), {
  cel: 'self >= 0.00001 && self <= 0.5',
  holds: (value: number) => value >= 0.00001 && value <= 0.5,
  message: 'must be from 0.00001 to 0.5',
}).describe('Share of the values that are sent.')

interface CodecRow extends Row {
  /** True when an encoding leaves most values out, which then must be kept for the next update. */
  readonly needsFeedback?: true
}

export const CODECS = {
  Float32: { meaning: 'exact', parameters: {} },
  Float16: { meaning: 'half of the bytes', parameters: {} },
  Int8: { meaning: 'unbiased rounding, relative error of about 0.015 and 0.1', parameters: { rank } },
  Int4: { meaning: 'unbiased rounding, relative error of about 0.015 and 0.1', parameters: { rank } },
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

export const UploadCodec = configurationOf(CODECS)
export type UploadCodec = z.infer<typeof UploadCodec>

const upload = z
  .strictObject({
    codec: UploadCodec.default({ type: 'Float32' }),
    /** What an encoding left out is kept on the node and added to its next update. */
    errorFeedback: z.boolean().default(false),
  })
  .refine(({ codec, errorFeedback }) => errorFeedback || !BIASED.includes(codec.type), {
    path: ['errorFeedback'],
    error: `${BIASED.join(' and ')} leave most values out; they need errorFeedback: true`,
  })
  .refine(({ codec, errorFeedback }) => !errorFeedback || codec.type !== 'Float32', {
    path: ['errorFeedback'],
    error: 'Float32 is exact; there is nothing to feed back',
  })

export const Download = z.strictObject({
  type: z
    .enum(['Full', 'Delta', 'Int8', 'Int4'])
    .default('Full')
    .describe(
      'Full: nodes fetch all parameters. Delta: nodes that have the parameters of the round before fetch the lossless difference, a half to two thirds of the bytes. Int8 and Int4: the hub rounds what a round changed, to a relative error of about 0.015 and 0.1, and makes up for it in the next; nodes that have the parameters of one of the last rounds fetch the few bytes of each round since. The last round is rounded against the version before, so that agents fetch few bytes of the new version as well; its metrics are those of the rounded model. All but Full take the hub a moment longer for each round.',
    ),
})

export type DownloadType = z.infer<typeof Download>['type']

export function isRounded(type: DownloadType): type is 'Int8' | 'Int4' {
  return type === 'Int8' || type === 'Int4'
}

export const TransferConfiguration = z.strictObject({
  upload: upload.prefault({}),
  download: Download.prefault({}),
})
export type TransferConfiguration = z.infer<typeof TransferConfiguration>
/** What may be written: fields with a default may be left out. */
export type TransferConfigurationInput = z.input<typeof TransferConfiguration>

/** Reads a transfer configuration from parsed JSON; refuses it naming the field. */
export function readTransferConfiguration(value: unknown): TransferConfiguration {
  const result = TransferConfiguration.safeParse(value)
  if (result.success) return result.data
  throw new EncodingError(`transfer configuration: ${z.prettifyError(result.error)}`)
}
