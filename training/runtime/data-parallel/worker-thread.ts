/*
 * Worker entry for one shard. Replies to each `run` with the shard's loss and exits after `close`. Importing this
 * module has no effect unless the thread was started with ShardSettings.
 */
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'

import type { TrainingManifest } from '../../manifest.ts'
import { Shard, type ShardMemory } from './shard.ts'

export interface ShardSettings {
  role: 'shard'
  graph: Uint8Array
  manifest: TrainingManifest
  memory: ShardMemory
}

export type ShardRequest = 'run' | 'close'

export type ShardReply =
  { kind: 'ready' } | { kind: 'done'; loss: number } | { kind: 'failed'; error: string }

async function serve(port: MessagePort, { graph, manifest, memory }: ShardSettings): Promise<void> {
  const shard = await Shard.load(graph, manifest, memory)
  port.on('message', (request: ShardRequest) => {
    const done = request === 'run' ? handleRun(port, shard) : handleClose(port, shard)
    done.catch(crashWorker)
  })
  port.postMessage({ kind: 'ready' } satisfies ShardReply)
}

async function handleRun(port: MessagePort, shard: Shard): Promise<void> {
  try {
    port.postMessage({ kind: 'done', loss: await shard.run() } satisfies ShardReply)
  } catch (error) {
    port.postMessage({ kind: 'failed', error: String(error) } satisfies ShardReply)
  }
}

/** Rethrows so that the unhandled rejection terminates the worker, which the parent sees as an `error` event. */
function crashWorker(error: unknown): never {
  throw error
}

/** Closing the port lets the worker exit. */
async function handleClose(port: MessagePort, shard: Shard): Promise<void> {
  await shard.close()
  port.close()
}

const settings = workerData as Partial<ShardSettings> | null
if (parentPort && settings?.role === 'shard') await serve(parentPort, settings as ShardSettings)
