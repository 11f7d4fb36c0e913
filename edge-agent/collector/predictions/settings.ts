// Schema of the part of an actuator or report in TRIBUTARY_COLLECTION that says which predictions it uses.
import * as z from 'zod'
import { CalendarSettings } from '#data-readers/time/calendar.ts'

export const ModelUse = z.strictObject({
  /** The model's name at the agent: <namespace>.<name>. */
  model: z.string().min(1).max(512),
  sensor: z.string().min(1).max(63),
  /** Absent while the EdgeModel does not exist. No inference runs without it. */
  input: z
    .strictObject({
      /** Empty if the model takes the sensor's frames. */
      columns: z.array(z.string().min(1).max(256)).max(4096),
      /** Rows per sample. */
      rows: z.int().min(1).max(10_000).default(1),
      /** Largest allowed gap between consecutive rows of a sample. */
      maximumGapSeconds: z.number().gt(0).optional(),
      calendar: CalendarSettings.optional(),
    })
    .optional(),
  /** Set if the output has neither one number nor a score per class. */
  output: z.enum(['Anomaly', 'Forecast']).optional(),
})
export type ModelUse = z.infer<typeof ModelUse>
