// Decompresses untrusted zstd frames with bounded output and window size.
import { constants, zstdDecompressSync } from 'node:zlib'
import { MAX_WINDOW_LOG } from './container.ts'
import { EncodingError } from '../errors.ts'

export function decompress(bytes: Uint8Array, limit: number, label: string): Uint8Array {
  try {
    return zstdDecompressSync(bytes, {
      maxOutputLength: limit,
      params: { [constants.ZSTD_d_windowLogMax]: MAX_WINDOW_LOG },
    })
  } catch (error) {
    throw new EncodingError(
      `${label} is not a zstd frame of at most ${limit} bytes with a window of at most ` +
        `${2 ** MAX_WINDOW_LOG} bytes: ${String(error)}`,
    )
  }
}
