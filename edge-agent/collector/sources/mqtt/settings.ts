// Schema of an MQTT connection in TRIBUTARY_COLLECTION.
import * as z from 'zod'

import { Connection } from '../settings.ts'

export const MqttSettings = Connection.extend({
  topic: z.string().min(1).max(512),
  clientId: z.string().min(1).max(512).optional(),
  /** Sensors only. */
  sessionExpirySeconds: z.int().min(0).optional(),
})
export type MqttSettings = z.infer<typeof MqttSettings>
