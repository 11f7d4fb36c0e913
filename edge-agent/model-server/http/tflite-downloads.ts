// The routes from which the collector reads the .tflite form of an active version. Only listed models are provided.
import type { Context, Handler } from 'hono'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import type { ActiveModel } from '../install/catalog.ts'
import { NoTfliteError, type TfliteFiles } from '../store/tflite-files.ts'
import { modelKey } from '../store/verify.ts'
import { HttpError } from './errors.ts'

/** `file` is `manifest`, or the digest of the .tflite file. */
export const TFLITE_PATH = '/v2/models/:name/tflite/:file'

export interface TfliteDownloads {
  /** Each is `<namespace>/<name>` or `<namespace>/*`. */
  readonly allowed: readonly string[]
  readonly files: TfliteFiles
}

export function createTfliteHandler(
  downloads: TfliteDownloads | undefined,
  resolveModel: (c: Context) => ActiveModel,
): Handler {
  return async (c) => {
    const { manifest } = resolveModel(c)
    const key = modelKey(manifest)
    if (!downloads?.allowed.some((pattern) => pattern === key || pattern === `${manifest.namespace}/*`))
      throw new HttpError(
        403,
        `downloads of this model are off: add ${key} to the chart value agent.tfliteDownloads`,
      )
    const file = c.req.param('file')
    const bytes = await read(downloads.files, manifest, file).catch((error: unknown) => {
      throw error instanceof NoTfliteError ? new HttpError(406, error.message) : error
    })
    const type = file === 'manifest' ? 'application/json' : 'application/octet-stream'
    return c.body(bytes as Uint8Array<ArrayBuffer>, 200, { 'Content-Type': type })
  }
}

async function read(files: TfliteFiles, manifest: ModelVersionManifest, file = ''): Promise<Uint8Array> {
  if (file === 'manifest') return await files.readManifest(manifest)
  if (!manifest.tflite || manifest.tflite.digest === file) return await files.readFile(manifest)
  throw new HttpError(409, `version ${manifest.version} is active, and its .tflite file has another digest`)
}
