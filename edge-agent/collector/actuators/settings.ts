// Schema of an actuator in TRIBUTARY_COLLECTION.
import * as z from 'zod'

import { ModelUse } from '../predictions/settings.ts'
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
  ...ModelUse.shape,
  /** The `on` command is sent at or above this level, or for this class. */
  on: Level.optional(),
  /** The `off` command is sent below this level, or for this class. */
  off: Level.optional(),
  setPoint: z
    .strictObject({
      minimum: z.number().optional(),
      maximum: z.number().optional(),
      payload: z.string().optional(),
    })
    .optional(),
  holdSeconds: z.int().min(0).default(0),
  /** 0 disables repeats. */
  repeatSeconds: z.int().min(0).default(30),
  failSafe: z.strictObject({ afterSeconds: z.int().min(1), payload: z.string() }).optional(),
})
export type Actuator = z.infer<typeof Actuator>
