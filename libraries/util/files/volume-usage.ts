import { statfs } from 'node:fs/promises'

export interface VolumeUsage {
  /** 0 on file systems that report no size, such as ramfs. */
  readonly sizeBytes: number
  /** Excludes the blocks that are reserved for root. */
  readonly freeBytes: number
}

/** Measures the file system that holds `directory`. */
export async function readVolumeUsage(directory: string): Promise<VolumeUsage> {
  const { blocks, bavail, bsize } = await statfs(directory)
  return { sizeBytes: blocks * bsize, freeBytes: bavail * bsize }
}
