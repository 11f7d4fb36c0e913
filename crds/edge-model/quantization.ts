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
        'Also offers forms that no node has evaluated, as after privacy or a container trainer. Default: false.',
      ),
  })
  .describe(
    'For a quantized .tflite source: when devices get the form of a trained version. Otherwise they get the last good form. A change applies to later versions.',
  )
