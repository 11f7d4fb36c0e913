// Reads what a local campaign started from out of the hub's directory. The hub retains it until the campaign is deleted.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { StartRecord } from '#federation/coordinator/store/records.ts'
import { readManifest, type TrainingManifest } from '#training/manifest.ts'

export interface CampaignStart {
  /** Includes the scales from the campaign's survey. */
  readonly model: Uint8Array
  readonly manifest: TrainingManifest
}

export async function readCampaignStart(hubDir: string, uid: string): Promise<CampaignStart> {
  const text = await readFile(join(hubDir, 'campaigns', uid, 'start.json'), 'utf8')
  const { model, baseDigest, graphs } = StartRecord.parse(JSON.parse(text))
  const blobs = new BlobStore(hubDir)
  return {
    model: await readFile(blobs.path(model?.digest ?? baseDigest)),
    manifest: readManifest(JSON.parse(await readFile(blobs.path(graphs.manifest.digest), 'utf8'))),
  }
}
