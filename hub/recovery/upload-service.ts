// gRPC service that receives lost versions from agents. It accepts only the file requested from that node, and only if
// its size and digest match the signed manifest.
import type { ServerReadableStream } from '@grpc/grpc-js'
import { RequestError, toRequestError } from '#federation/coordinator/errors.ts'
import { handleCall, readMessages, type CallContext } from '#federation/coordinator/server/grpc.ts'
import { requireNode, requireUser } from '#federation/coordinator/server/identity.ts'
import { raceAbort } from '#util/sleep.ts'
import type { BlobReference, BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { RecoveryServer, VersionPiece, VersionUploaded } from '#federation/wire/generated/tributary.ts'
import type { StoredVersion } from './inventory.ts'
import type { Recovery } from './recovery.ts'

export interface UploadContext extends CallContext {
  readonly agentUsername: string
  readonly blobs: BlobStore
  readonly recovery: Recovery
  readonly idleMs: number
}

type NextChunk = () => Promise<VersionPiece | undefined>

export function createRecoveryService(context: UploadContext): RecoveryServer {
  const { recovery, logger } = context
  return {
    uploadVersion: handleCall(
      context,
      async (call: ServerReadableStream<VersionPiece, VersionUploaded>, identity) => {
        requireUser(identity, context.agentUsername)
        const node = requireNode(identity)
        const next = createChunkReader(readMessages(call), context.idleMs)
        const first = await next()
        const version = first && recovery.uploads.start(node, first.manifestDigest)
        if (!version)
          throw new RequestError('conflict', 'UploadNotRequested', 'the hub did not request this version')
        try {
          await storeVersion(context, version, { first, next })
          recovery.finishUpload(node)
        } catch (error) {
          logger.warn(
            { err: error, node, model: version.key },
            'failed to receive a lost model version from a node',
          )
          recovery.finishUpload(node, toRequestError(error).message)
          throw error
        }
        return {}
      },
    ),
  }
}

function createChunkReader(chunks: AsyncIterable<VersionPiece>, idleMs: number): NextChunk {
  const iterator = chunks[Symbol.asyncIterator]()
  return async () => {
    try {
      const result = await raceAbort(iterator.next(), AbortSignal.timeout(idleMs))
      return result.done ? undefined : result.value
    } catch {
      throw new RequestError('unavailable', 'UploadInterrupted', 'the upload stalled or was interrupted')
    }
  }
}

async function storeVersion(
  { blobs, recovery }: UploadContext,
  version: StoredVersion,
  { first, next }: { first: VersionPiece; next: NextChunk },
): Promise<void> {
  const expected = version.manifest.model
  const mismatch = new RequestError(
    'invalid',
    'DigestMismatch',
    'the uploaded file does not match its signed manifest',
  )
  let release = (): void => undefined
  const verify = (blob: BlobReference): void => {
    if (blob.digest !== expected.digest) throw mismatch
    release = blobs.pin(blob)
  }
  try {
    await blobs.write(async (write) => {
      let size = 0
      for (let chunk: VersionPiece | undefined = first; chunk; chunk = await next()) {
        size += chunk.bytes.byteLength
        // Reject empty chunks, which could keep an upload open indefinitely.
        if (size > expected.size || chunk.bytes.byteLength === 0) throw mismatch
        await write(chunk.bytes)
      }
    }, verify)
    await recovery.addUploadedVersion(version)
  } finally {
    release()
  }
}
