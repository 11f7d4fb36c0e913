// Downloads an assignment's blobs. They are cached for as long as an assignment references them.
import { readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'

import { getAssignedType } from '#federation/campaign-types.ts'
import { blobFile, DownloadError } from '#federation/wire/blob-files.ts'
import type {
  Blob,
  CompiledGraphs,
  EvaluateAssignment,
  LocalTraining,
  TrainAssignment,
} from '#federation/wire/generated/tributary.ts'
import { listGraphBlobs } from '#federation/wire/graphs.ts'
import { requireField, TrainingFailure } from '#federation/wire/training-failures.ts'
import { downloadBlob } from '#federation/wire/transfer/download.ts'
import type { VerifiedFiles } from '#federation/wire/verified-files.ts'
import { describeDataFreeError } from '#util/redact-errors.ts'

import type { ModelFiles } from '../jobs.ts'
import { retryLogger, type SendContext } from '../outbox/submit-update.ts'
import { resolveFiles } from './graph-files.ts'
import { reconstructParameters } from './parameter-deltas.ts'

export interface DownloadContext extends Pick<SendContext, 'http' | 'random' | 'log'> {
  readonly blobFolder: string
  readonly verified: VerifiedFiles
}

/** An assignment whose blobs are all on disk, in the form that the trainer needs. */
export interface Prepared {
  readonly round: number
  readonly graphs: ModelFiles
  readonly parameters: string
  readonly parametersDigest: string
  readonly training: LocalTraining
  readonly serverControl: string | undefined
}

/** Downloads the blobs that the assignment references and deletes all others. */
export async function prepare(
  context: DownloadContext,
  assignment: TrainAssignment | EvaluateAssignment,
  signal: AbortSignal,
): Promise<Prepared> {
  const graphs: CompiledGraphs = requireField(assignment.graphs, 'graphs')
  const parameters = requireField(assignment.parameters, 'parameters')
  const training = requireField(assignment.training, 'training')
  const fetch = async (blob: Blob | undefined, field = 'delta') =>
    await fetchBlob(context, requireField(blob, field), signal)
  const { blobFolder, verified } = context
  const fetched: string[] = []
  for (const blob of Object.values(listGraphBlobs(graphs))) fetched.push(await fetch(blob))
  const files = resolveFiles(getAssignedType(training), graphs, (blob) => blobFile(blobFolder, blob))
  const deltaContext = { blobFolder, verified, manifest: files.manifest, fetch }
  const reconstructed = await reconstructParameters(parameters, assignment.deltas, deltaContext)
  const path = reconstructed ?? (await fetch(parameters, 'parameters'))
  const control = 'serverControl' in assignment ? assignment.serverControl : undefined
  const serverControl = control && (await fetch(control, 'server_control'))
  const kept = assignment.keptParameters && { digest: assignment.keptParameters, size: parameters.size }
  await removeAllExcept(context.blobFolder, [
    ...fetched,
    path,
    ...(serverControl ? [serverControl] : []),
    ...[kept, assignment.published].flatMap((blob) => (blob ? blobFile(blobFolder, blob) : [])),
  ])
  const { round } = assignment
  return {
    round,
    graphs: files,
    parameters: path,
    parametersDigest: parameters.digest,
    training,
    serverControl,
  }
}

export async function fetchBlob(context: DownloadContext, blob: Blob, signal: AbortSignal): Promise<string> {
  const { http, random, blobFolder, verified } = context
  try {
    return await downloadBlob(blob, blobFolder, {
      http,
      signal,
      random,
      verified,
      maxStalledAttempts: Infinity,
      onRetry: retryLogger(context.log, 'blob download'),
    })
  } catch (error) {
    if (!(error instanceof DownloadError)) throw error
    if (error.reason === 'DiskUnusable')
      throw new TrainingFailure('DiskUnusable', describeDataFreeError(error.cause))
    throw new TrainingFailure('BlobRefused', error.message)
  }
}

async function removeAllExcept(dir: string, paths: readonly string[]): Promise<void> {
  const kept = new Set(paths.map((path) => basename(path)))
  for (const name of await readdir(dir)) {
    if (!kept.has(name)) await rm(join(dir, name), { force: true })
  }
}
