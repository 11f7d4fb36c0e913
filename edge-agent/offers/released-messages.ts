/** Agents that predate .tflite files identify an unknown path only by this text. */
export const isUnknownPath = (body: string): boolean => body.includes('is not part of this API')
