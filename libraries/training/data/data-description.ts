/* Stores an EdgeModel's inputs and classes in an ONNX metadata entry. Runtimes ignore this entry. */
import * as z from 'zod'

import { tryParseJson } from '#util/attempt.ts'
import { ModelError } from '../errors.ts'
import { DATA_KEY, readMetadata, withMetadata } from '../onnx/proto/metadata.ts'
import { AudioDescription, ImageDescription } from './media.ts'
import { OUTPUT_KINDS } from './output-kind.ts'

/** What one model input takes. */
const InputContent = z.object({
  /** Columns in input order. With a window, this is their order within each row. */
  columns: z
    .array(
      z.object({
        name: z.string(),
        /** Number of values, if the column is an array. */
        size: z.int().min(1).optional(),
        /** Whether the model imputes missing values, which are passed as NaN. */
        optional: z.boolean().optional(),
        /** Category labels. The input takes the label's index. */
        categories: z.array(z.string()).optional(),
        /** Set if shorter lists are filled up to `size` with `value`, or else with NaN. `mask` names another column. */
        padding: z
          .object({ value: z.number().optional(), mask: z.string().optional(), cut: z.boolean().optional() })
          .optional(),
      }),
    )
    .optional(),
  /** Set if a sample is a window of several rows. */
  window: z.object({ rows: z.int().min(1), order: z.enum(['RowsFirst', 'ColumnsFirst']) }).optional(),
  /** Set if a sample is an image. The input takes raw pixels. */
  image: ImageDescription.optional(),
  /** Set if a sample is a recording. */
  audio: AudioDescription.optional(),
})

/**
 * Stored in published models, so this format must stay compatible. Unknown keys are stripped. A single entry of
 * spec.inputs is stored at the top level, where all releases find it. Read both forms with `listInputs`.
 */
export const DataDescription = z.object({
  ...InputContent.shape,
  /** Set if spec.inputs has several entries. They are in the order of the spec, and cover all inputs of the model. */
  inputs: z.array(z.object({ name: z.string(), ...InputContent.shape })).optional(),
  /** Class labels, in index order. */
  classes: z.array(z.string()).optional(),
  /** The factor by which the model overstates each class's odds, because it was trained with class weights. */
  classWeights: z.array(z.number().positive()).optional().catch(undefined),
  /** The class weights of the loss. A later campaign can reuse `classWeights` only if it trains with similar ones. */
  trainingWeights: z.array(z.number().positive()).optional().catch(undefined),
  /** Set if some entry of `classWeights` is an estimate, because its class could not be measured. */
  roughWeights: z.boolean().optional(),
  /**
   * If set, the file has the three keys above inside the key `correction`. Sites of 0.6.0 strip that key, but include
   * the three in the digest that their owners pin, which would then change with every retraining.
   */
  nestsWeights: z.boolean().optional(),
  /** A single-output model predicts class 1 when its output exceeds this value. */
  threshold: z.number().optional(),
  /** What the prediction holds, if the EdgeModel declares it. */
  holds: z.enum(OUTPUT_KINDS).optional(),
  /** Number of consecutive rows that a forecast predicts. */
  steps: z.int().min(1).optional(),
  /** Label values that count neither in the loss nor in the metrics. */
  ignore: z.array(z.union([z.number(), z.string()])).optional(),
  /** Set if the model has the output `anomaly_score`. A score above the threshold is an anomaly. */
  anomaly: z.object({ threshold: z.number().optional() }).optional(),
  /** How the campaign's nodes turned raw values into the input. answers/reading.ts defines it, with its own version. */
  reading: z.unknown().optional(),
  /** Set if the campaign's nodes have kept some parameters, which are therefore untrained in this file. */
  lacksLocalParameters: z.boolean().optional(),
})
export type DataDescription = z.infer<typeof DataDescription>
export type DescribedInput = z.infer<typeof InputContent> & { name?: string }
export type DescribedColumn = NonNullable<DataDescription['columns']>[number]

/** The output [batch] that an autoencoder gains: the mean squared error of its reconstruction. */
export const ANOMALY_SCORE = 'anomaly_score'

/** Version 2 added `inputs`, `holds` and `padding`. Writers omit `formatVersion` without them, so that no digest changes. */
const FORMAT_VERSION = 2
const Nested = z.looseObject({ correction: z.looseObject({}) })
const Versioned = z.object({ formatVersion: z.number() })

/** Returns a copy of the model with its description replaced. */
export function withDescription(model: Uint8Array, description: DataDescription): Uint8Array {
  const padded = description.columns?.find(({ padding }) => padding)
  const version = (description.inputs ?? description.holds ?? padded) && { formatVersion: FORMAT_VERSION }
  const { nestsWeights, ...flat } = DataDescription.parse(description)
  const { classWeights, trainingWeights, roughWeights, ...others } = flat
  const stored = nestsWeights
    ? { ...others, correction: { classWeights, trainingWeights, roughWeights } }
    : flat
  return withMetadata(model, DATA_KEY, JSON.stringify({ ...version, ...stored }))
}

/** Returns undefined if the description is missing or malformed. Throws a ModelError if a newer release wrote it. */
export function descriptionIn(model: Uint8Array): DataDescription | undefined {
  return parseDescription(readMetadata(model, DATA_KEY))
}

/** Like `descriptionIn`, for the value of the metadata entry. */
export function parseDescription(value: string | undefined): DataDescription | undefined {
  const stored = value === undefined ? undefined : tryParseJson(value)
  const version = Versioned.safeParse(stored).data?.formatVersion ?? 1
  if (version > FORMAT_VERSION) {
    throw new ModelError(
      `the model's metadata ${DATA_KEY}: format version ${version} was written by a newer release of Tributary; ` +
        `this one reads version ${FORMAT_VERSION}. Upgrade it`,
    )
  }
  const nested = Nested.safeParse(stored).data
  return DataDescription.safeParse(nested ? { ...nested.correction, ...nested, nestsWeights: true } : stored)
    .data
}
