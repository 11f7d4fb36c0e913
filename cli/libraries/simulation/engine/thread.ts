// A worker thread that uses the training pod's code to run jobs for any device, one job at a time. Importing this file
// has no effect unless the thread has the `devices` role.
import { join } from 'node:path'
import { parentPort, workerData } from 'node:worker_threads'
import { serveJobs } from '#edge-agent/trainer/thread/worker.ts'
import { RecordCache } from '#util/cache/record-cache.ts'
import { markScratch } from '#util/files/scratch.ts'
import type { DeviceData } from '../fleet/tables.ts'
import { DeviceReader } from './device-reader.ts'

export interface DevicesThreadSettings {
  readonly role: 'devices'
  readonly data: ReadonlyMap<string, DeviceData>
  /** Contains the jobs' files. */
  readonly scratchDir: string
  /** URL of the entry module for data-parallel shard threads. */
  readonly shardEntry?: string | undefined
  /** For images and audio: the directory that all threads share, and how much this one may add to each cache. */
  readonly caches?: { readonly dir: string; readonly maximumBytes: number } | undefined
}

const settings = workerData as Partial<DevicesThreadSettings> | null
if (parentPort && settings?.role === 'devices') {
  const { data, scratchDir, shardEntry, caches } = settings as DevicesThreadSettings
  markScratch(scratchDir)
  const samples = caches?.maximumBytes ? new RecordCache(join(caches.dir, 'samples'), caches) : undefined
  const featureCache = caches && { ...caches, dir: join(caches.dir, 'features'), keepsOthers: true }
  const reader = new DeviceReader(data, samples)
  serveJobs(
    parentPort,
    { shardEntry, featureCache, readData: (device = '') => reader.read(device) },
    { reportsProgress: false },
  )
}
