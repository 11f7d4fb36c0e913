// Schema of the models that a node offers to microcontrollers, as in TRIBUTARY_COLLECTION.
import * as z from 'zod'

import { MqttSettings } from '../collector/sources/mqtt/settings.ts'

const Port = z.int().min(1).max(65_535).optional()

const OfferedModel = z.strictObject({
  namespace: z.string().min(1).max(253),
  name: z.string().min(1).max(253),
  mqtt: MqttSettings,
})
export type OfferedModel = z.infer<typeof OfferedModel>

export const OfferSettings = z.strictObject({
  /** The address to listen on and to announce. If absent, the node's address is announced. */
  address: z.string().min(1).max(253).optional(),
  coapPort: Port,
  httpPort: Port,
  models: z.array(OfferedModel).min(1).max(4),
})
export type OfferSettings = z.infer<typeof OfferSettings>
