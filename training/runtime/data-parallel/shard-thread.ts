/* Parent-side handle for a shard that runs on a worker thread. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

import '../../onnx/no-telemetry.ts'
import type { ShardReply, ShardRequest, ShardSettings } from './worker-thread.ts'

interface Pending {
  resolve: (loss: number) => void
  reject: (error: Error) => void
}

/** The worker creates little garbage, but V8 would reserve tens of megabytes for it without this limit. */
const LIMITS = { maxYoungGenerationSizeMb: 4 }

export class ShardThread {
  private readonly worker: Worker
  private pending: Pending | undefined
  private exitError: Error | undefined

  private constructor(entry: URL, settings: ShardSettings) {
    this.worker = new Worker(entry, { workerData: settings, resourceLimits: LIMITS })
    this.worker.on('message', (reply: ShardReply) => this.settle(reply))
    this.worker.on('error', (error) =>
      this.handleExit(error instanceof Error ? error : new Error(String(error))),
    )
    this.worker.on('exit', (code) => this.handleExit(new Error(`shard worker exited with code ${code}`)))
  }

  /** @param entry a module that imports worker-thread.ts */
  static async start(entry: URL, settings: ShardSettings): Promise<ShardThread> {
    const thread = new ShardThread(entry, settings)
    await thread.nextReply()
    return thread
  }

  /** Resolves to the shard's loss once its gradients are written. */
  async run(): Promise<number> {
    const loss = this.nextReply()
    this.send('run')
    return await loss
  }

  async close(): Promise<void> {
    if (this.exitError) return
    const exit = once(this.worker, 'exit')
    this.send('close')
    await exit
  }

  private send(request: ShardRequest): void {
    this.worker.postMessage(request)
  }

  private async nextReply(): Promise<number> {
    return await new Promise((resolve, reject) => {
      if (this.exitError) reject(this.exitError)
      else this.pending = { resolve, reject }
    })
  }

  private settle(reply: ShardReply): void {
    const { pending } = this
    this.pending = undefined
    if (reply.kind === 'failed') pending?.reject(new Error(reply.error))
    else pending?.resolve(reply.kind === 'done' ? reply.loss : 0)
  }

  private handleExit(error: Error): void {
    this.exitError ??= error
    this.pending?.reject(this.exitError)
    this.pending = undefined
  }
}
