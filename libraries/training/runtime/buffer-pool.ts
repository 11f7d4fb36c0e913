/* Reuses large arrays across rounds. Allocating and collecting them can take longer than a short training run. */
export class BufferPool {
  private readonly arrays: Float32Array<ArrayBuffer>[] = []
  private taken = 0

  /** Makes all arrays available again. Arrays from the previous run must no longer be used. */
  begin(): void {
    this.taken = 0
  }

  /** Returns an array of the given length with unspecified contents. */
  take(length: number): Float32Array<ArrayBuffer> {
    const index = this.taken++
    const cached = this.arrays[index]
    if (cached?.length === length) return cached
    const allocated = new Float32Array(length)
    this.arrays[index] = allocated
    return allocated
  }
}
