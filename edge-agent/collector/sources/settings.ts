// Schema of the TRIBUTARY_COLLECTION fields shared by MQTT, OPC UA and camera connections.
import * as z from 'zod'

export const Connection = z.strictObject({
  address: z.string().min(1).max(512),
  /** The Secret's mount point, relative to the secrets directory. The mount is empty until the Secret exists. */
  secret: z.string().min(1).max(253).optional(),
})
export type Connection = z.infer<typeof Connection>
