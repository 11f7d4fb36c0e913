// Schema of an actuator in TRIBUTARY_COLLECTION.
import { z } from 'zod'

import { MqttSettings } from '../sources/mqtt/settings.ts'
import { OpcUaTargetSettings } from '../sources/opcua/settings.ts'

const Level = z.union([
  z.strictObject({ level: z.number(), payload: z.string() }),
  z.strictObject({ class: z.string(), payload: z.string() }),
])

export const Actuator = z.strictObject({
  name: z.string().min(1).max(63),
  mqtt: MqttSettings.optional(),
  opcua: OpcUaTargetSettings.optional(),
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
    })
    .optional(),
  /** Set if the output has neither one number nor a score per class. An older agent's metadata does not tell. */
  output: z.enum(['Anomaly', 'Forecast']).optional(),
  /** The `on` command is sent at or above this level, or for this class. */
  on: Level.optional(),
  /** The `off` command is sent below this level, or for this class. */
  off: Level.optional(),
  setPoint: z.strictObject({ minimum: z.number().optional(), maximum: z.number().optional() }).optional(),
  holdSeconds: z.int().min(0).default(0),
  /** 0 disables repeats. */
  repeatSeconds: z.int().min(0).default(30),
  failSafe: z.strictObject({ afterSeconds: z.int().min(1), payload: z.string() }).optional(),
})
export type Actuator = z.infer<typeof Actuator>
