// What a collector must know about an EdgeModel to build its samples and to read its predictions.
import * as z from 'zod'

const name = z.string().min(1).max(256)

export const ModelFacts = z.object({
  /** The kinds of the model's inputs, such as columns or images. Empty if the EdgeModel declares no inputs. */
  takes: z.array(name).max(16),
  columns: z.array(name).max(4096),
  window: z
    .object({ rows: z.int().min(1).max(10_000), maximumGapSeconds: z.number().gt(0).optional() })
    .optional(),
  classes: z.array(name).max(65_536),
  /** The kind of output. Absent for a model that outputs a single number or a score for each class. */
  output: z.enum(['Anomaly', 'Forecast']).optional(),
  /** What a survey must measure before the model may drive actuators, such as `scale:heat` or `mean:heat`. */
  learned: z.array(z.string()),
  isWeightsOnly: z.boolean().optional(),
})
export type ModelFacts = z.infer<typeof ModelFacts>
