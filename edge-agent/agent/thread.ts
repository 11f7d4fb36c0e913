// The thread of one loaded model. Importing this file does nothing but in a thread that was started for a model, or in a process
// that tries one.
import { type MessagePort, isMainThread, parentPort, workerData } from 'node:worker_threads'

import { SerialQueue } from '#federation/serial-queue.ts'

import { inGpuTurn } from './gpu-turns.ts'
import type { ModelReply, ModelRequest, ModelThreadSettings } from './model-jobs.ts'
import { Session } from './session.ts'

function serveModel(port: MessagePort, gpu: boolean): void {
  let session: Session | undefined
  const queue = new SerialQueue()
  port.on('message', (request: ModelRequest) => {
    const reply = async (): Promise<void> => port.postMessage(await answer(request))
    queue.add(
      async () => await (gpu && session?.description.whyNoGpu === undefined ? inGpuTurn(reply) : reply()),
    )
  })

  async function answer(request: ModelRequest): Promise<ModelReply> {
    const { id } = request
    try {
      if (request.kind === 'load') {
        session = await Session.load(request.bytes, gpu)
        return { id, kind: 'loaded', description: session.description }
      }
      if (!session) throw new Error('no model is loaded')
      return { id, kind: 'ran', outputs: await session.run(request.inputs, request.outputs) }
    } catch (error) {
      return { id, kind: 'failed', message: error instanceof Error ? error.message : String(error) }
    }
  }
}

const settings = workerData as Partial<ModelThreadSettings> | null
if (parentPort && settings?.role === 'model') serveModel(parentPort, settings.gpu === true)
else if (isMainThread) await import('./trial.ts')
