// Schema of an OPC UA connection in TRIBUTARY_COLLECTION.
import * as z from 'zod'

import { Connection } from '../settings.ts'

export const OpcUaSettings = Connection.extend({ security: z.enum(['SignAndEncrypt', 'Sign', 'None']) })
export type OpcUaSettings = z.infer<typeof OpcUaSettings>

export const OpcUaTargetSettings = OpcUaSettings.extend({ nodeId: z.string().min(1).max(256) })
export type OpcUaTargetSettings = z.infer<typeof OpcUaTargetSettings>
