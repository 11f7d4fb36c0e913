// Downloads the remote sources of a folder's models with the user's own credentials, before a local run starts.
import { join } from 'node:path'
import { parseConfigMapUri, type EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { toPublicUri } from '#federation/artifact/origin.ts'
import type { Fetch } from '#federation/storage/http/client.ts'
import { downloadSource, isRemoteSource } from '#federation/storage/sources/download-source.ts'
import { createLocalCredentials } from '#federation/storage/sources/local-credentials.ts'
import { SourceError } from '#federation/storage/sources/source.ts'
import { MAX_MODEL_BYTES } from '#training/onnx/max-model-bytes.ts'
import type { CampaignFolder, Manifest } from './campaign-folder.ts'
import { InvalidFolderError } from './errors.ts'
import { type Finding, formatFinding, inField } from './finding.ts'
import { describeMissingStandIn } from './stand-ins.ts'

export interface Downloader {
  /** An existing directory for the files. The caller removes it. */
  readonly dir: string
  readonly fetch: Fetch
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly now: () => number
  readonly signal: AbortSignal
  readonly print: (text: string) => void
}

/** Afterwards every model has a local file. Throws InvalidFolderError if the manifest is at fault. */
export async function downloadModels(
  folder: CampaignFolder,
  downloader: Downloader,
): Promise<CampaignFolder> {
  const missing = listMissingStandIns(folder)
  if (missing.length > 0) throw new InvalidFolderError(missing)
  const downloads = new Map(folder.downloads)
  for (const [index, model] of folder.models.entries()) {
    const storageUri = model.spec.source?.storageUri ?? ''
    if (downloads.has(storageUri) || parseConfigMapUri(storageUri)) continue
    const path = join(downloader.dir, `model-${index}`)
    await download(model, path, downloader)
    downloads.set(storageUri, path)
  }
  return { ...folder, downloads }
}

/** Finds the models that have neither a local file nor a source to download. */
export function listMissingStandIns({ models, downloads }: CampaignFolder): Finding[] {
  const hasSource = (uri = ''): boolean =>
    downloads.has(uri) || !!parseConfigMapUri(uri) || isRemoteSource(uri)
  return models.filter(({ spec }) => !hasSource(spec.source?.storageUri)).map(describeMissingStandIn)
}

async function download(
  model: Manifest<EdgeModelSpec>,
  path: string,
  { fetch, environment, now, signal, print }: Downloader,
): Promise<void> {
  const { storageUri = '', digest } = model.spec.source ?? {}
  const credentials = createLocalCredentials(environment)
  const maximumBytes = MAX_MODEL_BYTES
  print(`Downloading ${toPublicUri(storageUri)}`)
  try {
    const file = await downloadSource({
      storageUri,
      digest,
      path,
      maximumBytes,
      fetch,
      credentials,
      now,
      signal,
    })
    const details = [`${file.size} bytes`, file.digest, ...(file.reference ? [`from ${file.reference}`] : [])]
    print(`Downloaded ${details.join(', ')}`)
  } catch (error) {
    if (!(error instanceof SourceError)) throw error
    const finding = inField(model, 'spec.source', error.message)
    throw error.isPermanent ? new InvalidFolderError([finding]) : new Error(formatFinding(finding))
  }
}
