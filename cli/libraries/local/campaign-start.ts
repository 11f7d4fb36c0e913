// Reads a local campaign's graph descriptor from the hub's directory. The hub retains it until the campaign is deleted.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { StartRecord } from '#federation/coordinator/store/records.ts'
import { readSampleManifest } from '#federation/trees/descriptor.ts'
import type { TrainingManifest } from '#training/manifest.ts'

export async function readCampaignManifest(hubDir: string, uid: string): Promise<TrainingManifest> {
  const text = await readFile(join(hubDir, 'campaigns', uid, 'start.json'), 'utf8')
  const { graphs } = StartRecord.parse(JSON.parse(text))
  return await readSampleManifest(new BlobStore(hubDir).path(graphs.manifest.digest))
}
