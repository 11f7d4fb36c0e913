// A node's report of the accelerator it trains on. It goes into the campaign's status, so values and size are
// restricted.
import { z } from 'zod'

const LONGEST_MESSAGE = 512

export const DeviceUse = z.object({
  device: z.enum(['CPU', 'GPU']),
  reason: z.enum(['Requested', 'Faster', 'NoGpu', 'GpuFailed']),
  message: z.string().transform((text) => text.slice(0, LONGEST_MESSAGE).toWellFormed()),
})
export type DeviceUse = z.infer<typeof DeviceUse>
