// Uploads a model file in chunks and waits for the hub's decision. It changes no Kubernetes object.
import { stat } from 'node:fs/promises'
import type { Scaling } from '#federation/artifact/untrained.ts'
import { type PushResult, PushState } from '#federation/wire/subresources.ts'
import { computeDigest } from '#util/digest.ts'
import { readBounded, withFileErrors } from '#util/files/bounded.ts'
import { formatMiB } from '#util/text/bytes.ts'
import { DEFAULT_LIMITS } from '#training/onnx/read.ts'
import { ChunkSize } from '../cluster/chunk-size.ts'
import { ModelApi, type ModelApiFlags } from '../cluster/model-api.ts'
import { ProgressBar } from '../cluster/progress-bar.ts'

export interface PushFlags extends ModelApiFlags {
  force?: true
  scaling?: Scaling
}

const EMPTY = new Uint8Array()
/** The hub starts again from 0 if it has lost the partial file. More than this many times means that it cannot keep one. */
const MAX_RESTARTS = 5

export async function push(name: string, file: string, flags: PushFlags): Promise<void> {
  const bytes = await readModelFile(file)
  const digest = computeDigest(bytes)
  const result = await upload(name, { bytes, digest }, flags)
  if (result.outcome === 'Rejected')
    throw new Error(`EdgeModel ${name} rejected ${file} (${result.reason}): ${result.message}`)
  if (result.warning !== undefined) process.stderr.write(`warning: ${result.warning}\n`)
  const summary =
    result.outcome === 'Published'
      ? `pushed version ${result.version} (from the file ${digest})`
      : `unchanged, ${file} is already version ${result.version}; --force makes it the next version`
  process.stdout.write(`EdgeModel ${name}: ${summary}\n`)
}

/** Reads the file once, so that a training job that rewrites it cannot change it during the upload. */
async function readModelFile(file: string): Promise<Uint8Array> {
  const found = await withFileErrors(file, 'read', () => stat(file))
  if (found.isDirectory()) throw new Error(`${file} is a directory; name the model file`)
  const bytes = await readBounded(file, DEFAULT_LIMITS.bytes)
  if (bytes.length === 0) throw new Error(`${file} is empty`)
  return bytes
}

async function upload(
  name: string,
  { bytes, digest }: { bytes: Uint8Array; digest: string },
  flags: PushFlags,
): Promise<PushResult> {
  using bar = new ProgressBar()
  using api = new ModelApi(name, flags, (message) => bar.note(message))
  const size = bytes.length
  const file = { digest, size, force: flags.force, scaling: flags.scaling }
  const chunks = new ChunkSize()
  let state = await api.json('push', PushState, () => ({ query: file, body: EMPTY }))
  if (state.received > 0) bar.note(`resuming at ${formatMiB(state.received)} of ${formatMiB(size)}`)
  let restarts = 0
  let progressMs = performance.now()
  while (!state.result) {
    const { uid, after, received: offset } = state
    bar.update(offset < size ? 'uploading' : 'checking', offset, size)
    state = await api.json('push', PushState, (hasFailed) => ({
      query: { ...file, uid, after, offset },
      body: bytes.subarray(offset, offset + chunks.next(hasFailed)),
    }))
    if (state.received < offset) {
      if ((restarts += 1) > MAX_RESTARTS) throw new Error('the hub keeps losing the upload; see its log')
      bar.note(`the hub has lost part of the upload; continuing at ${formatMiB(state.received)}`)
    }
    if (state.received !== offset || state.result) progressMs = performance.now()
    if (performance.now() - progressMs > api.timeoutMs)
      throw new Error(
        `the hub is still checking the file after ${flags.timeout} s; push again for the result`,
      )
  }
  return state.result
}
