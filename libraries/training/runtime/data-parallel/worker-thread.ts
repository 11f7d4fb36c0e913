/* Worker entry for one shard. Importing it has no effect unless the thread was started with ShardSettings. */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'

import { serveRequests } from '#util/worker-requests.ts'
import type { TrainingManifest } from '../../manifest.ts'
import { Shard, type ShardMemory } from './shard.ts'

export interface ShardSettings {
  role: 'shard'
  graph: Uint8Array
  manifest: TrainingManifest
  memory: ShardMemory
}

export interface ShardRequest {
  kind: 'start' | 'run'
}

export type ShardReply = { kind: 'ready' } | { kind: 'done'; loss: number }

async function serve(port: MessagePort, { graph, manifest, memory }: ShardSettings): Promise<void> {
  const shard = await Shard.load(graph, manifest, memory)
  serveRequests<ShardRequest, ShardReply>(port, {
    handle: async ({ kind }) =>
      kind === 'run' ? { kind: 'done', loss: await shard.run() } : { kind: 'ready' },
    toFailure: (error) => ({ message: String(error) }),
  })
  await new Promise<void>((resolve) =>
    port.on('message', (command) => {
      if (command === 'close') resolve()
    }),
  )
  // Closing the port lets the worker exit. If `shard.close` rejects, the parent gets an `error` event.
  await shard.close()
  port.close()
}

const settings = workerData as Partial<ShardSettings> | null
if (parentPort && settings?.role === 'shard') await serve(parentPort, settings as ShardSettings)
