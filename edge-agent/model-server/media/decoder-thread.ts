// Entry point of the thread that decodes the files of requests, with the code that decodes them for training.
import { type MessagePort, parentPort } from 'node:worker_threads'

import { MediaError } from '#data-readers/media/errors.ts'
import { createPreprocessor } from '#data-readers/media/media.ts'
import { getErrorMessage } from '#util/errors.ts'
import { collectGarbage } from '#util/process/memory.ts'
import { ownRole } from '#util/process/role.ts'
import { serveRequests } from '#util/worker-requests.ts'

import type { DecoderReply, DecoderRequest } from './messages.ts'

/** An idle thread never collects garbage, so the pixels of past requests would stay in memory. */
const COLLECT_AFTER_BYTES = 48 * 1024 * 1024

function serveDecoder(port: MessagePort): void {
  let garbageBytes = 0
  let isCollectionDue = false
  serveRequests(port, {
    async handle({ kind, media, type, file }: DecoderRequest): Promise<DecoderReply> {
      const preprocessor = createPreprocessor(media)
      garbageBytes += file.byteLength
      if (kind === 'measure') {
        const measurement = await preprocessor.measure(file)
        garbageBytes += measurement.workingBytes
        return { kind: 'measured', ...measurement }
      }
      if (garbageBytes >= COLLECT_AFTER_BYTES) isCollectionDue = true
      const { record } = await preprocessor.decode(file)
      const values = new (type === 'uint8' ? Uint8Array : Float32Array)(preprocessor.values)
      preprocessor.toInput(record, values)
      garbageBytes += values.byteLength
      return { kind: 'decoded', values, isCut: preprocessor.getAdjustment(record) === 'Cut' }
    },
    ignoresSignal: true,
    toFailure: (error) => ({
      message: getErrorMessage(error),
      ...(error instanceof MediaError && { reason: error.reason }),
    }),
    async wrap(respond) {
      await respond()
      if (!isCollectionDue) return
      isCollectionDue = false
      garbageBytes = 0
      setImmediate(collectGarbage)
    },
  })
}

if (parentPort && ownRole() === 'decoder') serveDecoder(parentPort)
