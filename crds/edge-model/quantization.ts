// spec.quantization of an EdgeModel: when devices get the quantized form of a trained version.
import * as z from 'zod'
import { MetricName } from '#federation/metrics/settings.ts'

export const Quantization = z
  .object({
    metric: MetricName.optional().describe(
      'The metric that is compared. Campaigns must compute it. Default: the first that they compute of meanIoU, accuracy, r2, meanSquaredError and loss.',
    ),
    worseByAtMost: z
      .number()
      .min(0)
      .lt(1)
      .optional()
      .describe(
        'How much worse than float32 the quantized form may be. For a score such as accuracy, this is a difference (default: 0.02). For an error or the loss, it is a share of the float32 value (default: 0.1).',
      ),
    offerUnevaluated: z
      .boolean()
      .optional()
      .describe(
        'If true, devices also get quantized forms that no node has evaluated. Nodes evaluate none if the campaign has privacy or a container trainer. Default: false.',
      ),
  })
  .describe(
    "For a quantized .tflite source: the check that a trained version's quantized file (its form) must pass before devices get it. If it fails, devices get the last good form. A change applies only to later versions.",
  )
