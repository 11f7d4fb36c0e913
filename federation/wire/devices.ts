// What a node says of the device that it trains on. It ends in the campaign's status, so its words and size are bounded.
import { z } from 'zod'

const LONGEST_MESSAGE = 512

export const DeviceUse = z.object({
  device: z.enum(['CPU', 'GPU']),
  reason: z.enum(['Requested', 'Faster', 'NoGpu', 'GpuFailed']),
  message: z.string().transform((text) => text.slice(0, LONGEST_MESSAGE).toWellFormed()),
})
export type DeviceUse = z.infer<typeof DeviceUse>
