// Formats estimates with no more digits than they deserve.
import { formatBytes } from '#util/text/bytes.ts'

export const formatSize = (bytes: number): string => formatBytes(bytes, 2)

export const formatRate = (bytesPerSecond: number): string => `${formatSize(bytesPerSecond)}/s`
