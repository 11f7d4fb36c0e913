// spec.quantization of an EdgeModel: when devices get the quantized form of a trained version.
import * as z from 'zod'
import { MetricName } from '#federation/metrics/settings.ts'

export const Quantization = z
  .object({
    metric: MetricName.optional().describe(
      "The metric by which the quantized file is compared with the float32 model. The model's campaigns must compute this metric. By default, it is the first available one of meanIoU, accuracy, r2, meanSquaredError and loss.",
    ),
    worseByAtMost: z
      .number()
      .min(0)
      .lt(1)
      .optional()
      .describe(
        'How much worse than the float32 model the quantized file may be. A score such as accuracy may be lower by this amount (default: 0.02). An error or the loss may be higher by this share of the float32 value (default: 0.1, which is 10 %).',
      ),
    offerUnevaluated: z
      .boolean()
      .optional()
      .describe(
        'If true, devices also get quantized files that no node has evaluated. Nodes do not evaluate the quantized file if the campaign has `privacy` or a container trainer. Default: false.',
      ),
  })
  .describe(
    "Limits how much worse quantization may make a trained version. It applies only if the source is a quantized .tflite file. The hub compares each trained version's quantized file with its float32 model. If the loss of quality exceeds `worseByAtMost`, devices such as microcontrollers get the last good quantized file instead. Changing these settings affects only later versions.",
  )
