// A node's accelerator report. It goes into the campaign's status, so its values and size are restricted.
import * as z from 'zod'

const MAX_MESSAGE_LENGTH = 512

export const AcceleratorUse = z.object({
  device: z.enum(['CPU', 'GPU']),
  reason: z.enum(['Requested', 'Faster', 'NoGpu', 'GpuFailed']),
  message: z.string().transform((text) => text.slice(0, MAX_MESSAGE_LENGTH).toWellFormed()),
})
export type AcceleratorUse = z.infer<typeof AcceleratorUse>
