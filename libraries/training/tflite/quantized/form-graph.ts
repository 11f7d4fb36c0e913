/* The file with which nodes build and evaluate each round's quantized form: an evaluation graph with this metadata. */
import * as z from 'zod'

import { formatVersion } from '#util/files/format-version.ts'
import { FormResults } from './verdict.ts'

export const FORM_GRAPH_KEY = 'tributary.form'

/** An output with two numbers for each scale group: how far its activations reach, in the unit of `Ranges`. */
export const REACH = 'tributary.reach'
/** An output with two numbers: how far the inputs and the outputs exceed their fixed ranges, as shares of those. */
export const OVERSHOOT = 'tributary.overshoot'

export const FormGraph = z.object({
  formatVersion,
  /** The graph descriptor. */
  manifest: z.unknown(),
  /** The source .tflite file, in base64. */
  source: z.string(),
  /** The float32 weights that the campaign's parameters lack, in base64. */
  frozen: z.array(z.tuple([z.string(), z.string()])),
  /** The ranges to use until the campaign has calibrated any. */
  ranges: FormResults.shape.ranges,
})
export type FormGraph = z.infer<typeof FormGraph>
