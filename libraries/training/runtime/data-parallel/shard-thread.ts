/* Parent-side handle for a shard that runs on a worker thread. */
import { once } from 'node:events'

import { expectReply, RequestWorker } from '#util/worker-requests.ts'
import '../../onnx/no-telemetry.ts'
import type { ShardReply, ShardRequest, ShardSettings } from './worker-thread.ts'

/** The worker creates little garbage. Without this limit, V8 would still reserve tens of megabytes. */
const LIMITS = { maxYoungGenerationSizeMb: 4 }

export class ShardThread {
  private readonly worker: RequestWorker<ShardRequest, ShardReply>

  private constructor(entry: URL, settings: ShardSettings) {
    this.worker = new RequestWorker(entry, {
      workerData: settings,
      resourceLimits: LIMITS,
      toCrashError: (error) => (error instanceof Error ? error : new Error(String(error))),
      toExitError: (code) => new Error(`shard worker exited with code ${code}`),
    })
  }

  /** @param entry a module that imports worker-thread.ts */
  static async start(entry: URL, settings: ShardSettings): Promise<ShardThread> {
    const thread = new ShardThread(entry, settings)
    expectReply(await thread.worker.request({ kind: 'start' }), 'ready')
    return thread
  }

  /** Resolves to the shard's loss once its gradients are written. */
  async run(): Promise<number> {
    return expectReply(await this.worker.request({ kind: 'run' }), 'done').loss
  }

  async close(): Promise<void> {
    if (this.worker.exitError) return
    this.worker.postMessage('close')
    await once(this.worker, 'exit')
  }
}
