/* Computes a batch's gradients in parallel: the first shard on this thread, the others on long-lived workers. */
import type { TrainingManifest } from '../../manifest.ts'
import { newShardMemories, Shard, type ShardMemory } from './shard.ts'
import { ShardThread } from './shard-thread.ts'

/** Default worker entry module. Bundles pass their own. */
const DEFAULT_ENTRY = new URL('./worker-thread.ts', import.meta.url)

export class ShardPool {
  readonly memories: readonly ShardMemory[]
  private readonly shards: readonly (Shard | ShardThread)[]

  private constructor(memories: readonly ShardMemory[], shards: readonly (Shard | ShardThread)[]) {
    this.memories = memories
    this.shards = shards
  }

  static async start(
    graph: Uint8Array,
    manifest: TrainingManifest,
    base: Uint8Array,
    entry = DEFAULT_ENTRY,
  ): Promise<ShardPool> {
    const [own, ...others] = newShardMemories(manifest, base)
    if (!own) throw new Error('unreachable: there is at least one shard')
    const settings = { role: 'shard', graph, manifest } as const
    const starting = others.map(async (memory) => await ShardThread.start(entry, { ...settings, memory }))
    const outcomes = await Promise.allSettled([Shard.load(graph, manifest, own), ...starting])
    const started = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []))
    const pool = new ShardPool([own, ...others], started)
    const failed = outcomes.find((outcome) => outcome.status === 'rejected')
    if (!failed) return pool
    await pool.close()
    throw failed.reason
  }

  /** Runs `count` shards and returns their losses. On failure, waits for every shard to finish before throwing. */
  async run(count: number): Promise<number[]> {
    const [own, ...others] = this.shards.slice(0, count)
    // Start the workers first, because the local shard blocks this thread.
    const running = others.map(async (shard) => await shard.run())
    const outcomes = await Promise.allSettled([own?.run() ?? 0, ...running])
    return outcomes.map((outcome) => {
      if (outcome.status === 'fulfilled') return outcome.value
      throw outcome.reason
    })
  }

  async close(): Promise<void> {
    await Promise.all(this.shards.map(async (shard) => await shard.close()))
  }
}
