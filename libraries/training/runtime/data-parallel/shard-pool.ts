/* Computes a batch's gradients in parallel: the first shard on this thread, the others on long-lived workers. */
import type { TrainingManifest } from '../../manifest.ts'
import { specializeForCpu } from '../../compiler/blocked/index.ts'
import type { Lockstep } from '../../compiler/lockstep/format.ts'
import { breakBarrier, resetBarrier } from './barrier.ts'
import { describeShards, newLockstepMemory } from './lockstep.ts'
import { newShardMemories, Shard, type ShardMemory } from './shard.ts'
import { ShardThread } from './shard-thread.ts'

/** Default worker entry module. Bundles pass their own. */
const DEFAULT_ENTRY = new URL('./worker-thread.ts', import.meta.url)

export class ShardPool {
  /** Describes the shards' graph. */
  readonly manifest: TrainingManifest
  readonly memories: readonly ShardMemory[]
  private readonly shards: readonly (Shard | ShardThread)[]

  private constructor(
    manifest: TrainingManifest,
    memories: readonly ShardMemory[],
    shards: readonly (Shard | ShardThread)[],
  ) {
    this.manifest = manifest
    this.memories = memories
    this.shards = shards
  }

  static async start(
    graph: Uint8Array,
    manifest: TrainingManifest,
    base: Uint8Array,
    entry = DEFAULT_ENTRY,
  ): Promise<ShardPool> {
    return await ShardPool.launch(graph, manifest, newShardMemories(manifest, base), entry)
  }

  /** @param unsharded the graph descriptor of the training graph that holds the lockstep step */
  static async startInLockstep(
    { graph, plan }: Lockstep,
    unsharded: TrainingManifest,
    base: Uint8Array,
    entry = DEFAULT_ENTRY,
  ): Promise<ShardPool> {
    const manifest = describeShards(unsharded, plan)
    const memories = newShardMemories(manifest, base, newLockstepMemory(plan))
    // Copy the graph, because sending a view to a worker would clone the whole file.
    return await ShardPool.launch(new Uint8Array(await specializeForCpu(graph)), manifest, memories, entry)
  }

  private static async launch(
    graph: Uint8Array,
    manifest: TrainingManifest,
    [own, ...others]: readonly ShardMemory[],
    entry: URL,
  ): Promise<ShardPool> {
    if (!own) throw new Error('unreachable: there is at least one shard')
    const settings = { role: 'shard', graph, manifest } as const
    const starting = others.map(async (memory) => await ShardThread.start(entry, { ...settings, memory }))
    const outcomes = await Promise.allSettled([Shard.load(graph, manifest, own), ...starting])
    const started = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []))
    const pool = new ShardPool(manifest, [own, ...others], started)
    const failed = outcomes.find((outcome) => outcome.status === 'rejected')
    if (!failed) return pool
    await pool.close()
    throw failed.reason
  }

  /** Runs the shards whose share is above 0 and returns all losses. Throws only after every shard has stopped. */
  async run(shares: readonly number[]): Promise<number[]> {
    const barrier = this.memories[0]?.lockstep?.barrier
    if (barrier) resetBarrier(barrier)
    const runShard = async ([index, shard]: [number, Shard | ShardThread]): Promise<number> => {
      try {
        return shares[index] ? await shard.run() : 0
      } catch (error) {
        if (barrier) breakBarrier(barrier)
        throw error
      }
    }
    // Start the workers first, because the local shard blocks this thread.
    const running = [...this.shards.entries()].toReversed().map(runShard)
    const outcomes = await Promise.allSettled(running.toReversed())
    return outcomes.map((outcome) => {
      if (outcome.status === 'fulfilled') return outcome.value
      throw outcome.reason
    })
  }

  async close(): Promise<void> {
    await Promise.all(this.shards.map(async (shard) => await shard.close()))
  }
}
