// Entry point of a model's worker thread, the decoder thread and the smoke-test process. Elsewhere, it does nothing.
import { type MessagePort, isMainThread, parentPort, workerData } from 'node:worker_threads'

import { getErrorMessage } from '#util/errors.ts'
import { collectGarbage, shrinkHeapSoon } from '#util/process/memory.ts'
import { ownRole } from '#util/process/role.ts'
import { serveRequests } from '#util/worker-requests.ts'

import { estimateTensorBytes } from './input-checks.ts'
import type { ModelReply, ModelRequest, ModelThreadSettings, SessionSettings } from './messages.ts'
import { Session } from './session.ts'

/** An idle thread never collects garbage, so the tensors of past requests would stay in memory. */
const COLLECT_AFTER_BYTES = 16 * 1024 * 1024

function serveModel(port: MessagePort, settings: SessionSettings): void {
  let session: Session | undefined
  let garbageBytes = 0
  serveRequests(port, {
    async handle(request: ModelRequest): Promise<ModelReply> {
      if (request.kind === 'load') {
        session = await Session.load(request.bytes, settings)
        shrinkHeapSoon()
        return { kind: 'loaded', description: session.description }
      }
      if (!session) throw new Error('no model is loaded')
      garbageBytes += estimateTensorBytes(request.inputs)
      const outputs = await session.run(request.inputs, request.outputs)
      garbageBytes += estimateTensorBytes(outputs)
      return { kind: 'ran', outputs }
    },
    ignoresSignal: true,
    toFailure: (error) => ({ message: getErrorMessage(error) }),
    async wrap(respond) {
      await respond()
      if (garbageBytes < COLLECT_AFTER_BYTES) return
      garbageBytes = 0
      setImmediate(collectGarbage)
    },
  })
}

const settings = workerData as Partial<ModelThreadSettings> | null
if (parentPort && settings?.role === 'model') serveModel(parentPort, settings)
else if (ownRole() === 'decoder') await import('../media/decoder-thread.ts')
else if (isMainThread) await import('./smoke-test-process.ts')
