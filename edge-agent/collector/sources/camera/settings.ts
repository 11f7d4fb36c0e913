// Schema of a camera's HTTP connection in TRIBUTARY_COLLECTION.
import * as z from 'zod'

import { Connection } from '../settings.ts'

export const CameraSettings = Connection.extend({
  timeoutSeconds: z.number().gt(0).default(10),
})
export type CameraSettings = z.infer<typeof CameraSettings>
