// Schema of a sensor's frame settings in TRIBUTARY_COLLECTION, and the size limit of a frame.
import * as z from 'zod'

export const FrameSettings = z.strictObject({
  /** Absent if every frame is taken. */
  perSecond: z.number().gt(0).optional(),
  storeEverySeconds: z.int().min(1).optional(),
  /** 0 disables the check. */
  frozenAfterSeconds: z.int().min(0).default(30),
})
export type FrameSettings = z.infer<typeof FrameSettings>

const MAX_FRAME_BYTES = 8 * 1024 * 1024
/** A frame must fit into the room that the database keeps free for one transaction. */
const MIN_STORED_FRAMES = 20

/** @param maximumBytes the size limit of the sensor's database */
export function getFrameLimit(maximumBytes: number): number {
  return Math.min(MAX_FRAME_BYTES, Math.floor(maximumBytes / MIN_STORED_FRAMES))
}

export function describeFrameLimit(limit: number): string {
  const remedy = limit < MAX_FRAME_BYTES ? ", or raise the sensor's maximumSize" : ''
  return `frame has more than ${limit} bytes: lower the camera's resolution or quality${remedy}`
}
