// Rejects pivots, labels and windows that would exhaust the pod's memory. They can be 1000 times larger than the file.
import { totalmem } from 'node:os'

import { memoryLimit } from '#util/process/memory.ts'

import { formatBytesIn } from '#util/text/bytes.ts'
import { UnreadableError } from '../table/errors.ts'

/**
 * Throws if `values` float32 numbers exceed the container's memory limit. Without such a limit, `maximumBytes` applies.
 * `describe` turns a size text such as "7.4 GB, more than …" into the message.
 */
export function checkSize(values: number, maximumBytes: number, describe: (size: string) => string): void {
  const bytes = values * Float32Array.BYTES_PER_ELEMENT
  const memory = memoryLimit()
  const isMemory = memory < totalmem() || memory < maximumBytes
  const limit = isMemory ? memory : maximumBytes
  if (bytes <= limit) return
  const what = isMemory ? 'memory limit of the pod' : 'allowed for a data set without a memory limit'
  throw new UnreadableError(describe(`${formatBytes(bytes)}, more than the ${formatBytes(limit)} ${what}`))
}

const formatBytes = (bytes: number): string => formatBytesIn(bytes, bytes < 1e9 ? 'MB' : 'GB')
