/*
 * Simulates ONNX Runtime's best-fit CPU allocator (BFCArena) to predict how much memory a run touches. A chunk is split
 * only if it is at least twice the request, so a run can touch twice the size of its live values.
 */
const ALIGNMENT = 256
const FIRST_REGION = 2 ** 20
/** A chunk is always split if at least this many bytes would be wasted. */
const MAX_WASTED_BYTES = 2 ** 27

interface Chunk {
  region: number
  offset: number
  size: number
  isFree: boolean
}

/** Handle returned by `allocate`. Free it exactly once. */
export type Allocation = Chunk

export class Arena {
  private readonly regions: Chunk[][] = []
  private readonly highWaterMarks: number[] = []
  private nextRegion = FIRST_REGION

  /** Sum of the regions' high-water marks in bytes, including gaps. */
  get touched(): number {
    return this.highWaterMarks.reduce((sum, bytes) => sum + bytes, 0)
  }

  allocate(bytes: number): Allocation {
    const size = Math.max(1, Math.ceil(bytes / ALIGNMENT)) * ALIGNMENT
    const chunk = this.findBestFit(size) ?? this.addRegion(size)
    chunk.isFree = false
    if (chunk.size >= 2 * size || chunk.size - size >= MAX_WASTED_BYTES) this.split(chunk, size)
    const touched = this.highWaterMarks[chunk.region] ?? 0
    this.highWaterMarks[chunk.region] = Math.max(touched, chunk.offset + size)
    return chunk
  }

  free(chunk: Allocation): void {
    chunk.isFree = true
    const chunks = this.getRegionChunks(chunk)
    const at = chunks.indexOf(chunk)
    this.coalesce(chunks, at)
    this.coalesce(chunks, at - 1)
  }

  private findBestFit(size: number): Chunk | undefined {
    let found: Chunk | undefined
    for (const chunk of this.regions.flat()) {
      if (chunk.isFree && chunk.size >= size && chunk.size < (found?.size ?? Infinity)) found = chunk
    }
    return found
  }

  private addRegion(size: number): Chunk {
    let isLarger = false
    while (this.nextRegion < size) {
      this.nextRegion *= 2
      isLarger = true
    }
    const chunk = { region: this.regions.length, offset: 0, size: this.nextRegion, isFree: true }
    if (!isLarger) this.nextRegion *= 2
    this.regions.push([chunk])
    return chunk
  }

  private split(chunk: Chunk, size: number): void {
    const chunks = this.getRegionChunks(chunk)
    const rest = { ...chunk, offset: chunk.offset + size, size: chunk.size - size, isFree: true }
    chunk.size = size
    chunks.splice(chunks.indexOf(chunk) + 1, 0, rest)
  }

  /** Merges the chunk at `at` with the next chunk if both are free. */
  private coalesce(chunks: Chunk[], at: number): void {
    const chunk = chunks[at]
    const next = chunks[at + 1]
    if (!chunk?.isFree || !next?.isFree) return
    chunk.size += next.size
    chunks.splice(at + 1, 1)
  }

  private getRegionChunks({ region }: Chunk): Chunk[] {
    return this.regions[region] ?? []
  }
}
