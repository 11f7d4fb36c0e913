// The messages between the benchmark and its server process.

export type Command = { readonly changesPerSecond: number } | 'measure'

export interface Usage {
  /** Since the last measurement. */
  readonly delayP99Ms: number
  readonly delayMaxMs: number
  readonly cpuSeconds: number
  /** Heap and buffers after a garbage collection. */
  readonly retainedMegabytes: number
  readonly residentMegabytes: number
}
