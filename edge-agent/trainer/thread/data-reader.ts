// Reads a pod's data set in the training thread: a table, or files with the caches in the campaign's directory.
import { dirname, join } from 'node:path'

import { DEFAULT_CACHE_BYTES, readDatasetConfiguration } from '#datasets/configuration.ts'
import { readDataset } from '#datasets/dataset.ts'
import { FileSet } from '#datasets/folders/file-set.ts'
import { FileStore } from '#datasets/folders/file-store.ts'
import { isFileDataset, listFiles } from '#datasets/folders/open.ts'
import { RecordCache } from '#lib/cache/record-cache.ts'

import { getCacheDir } from '../../state-dir/cache-dir.ts'
import type { ReadData } from '../data/campaign-samples.ts'
import type { DecodeProgress, ThreadSettings } from '../jobs.ts'

const PROGRESS_INTERVAL_MS = 10_000

type Settings = Pick<ThreadSettings, 'dataset' | 'dataFolder' | 'samplesFile'>

export function createDataReader(
  settings: Settings,
  onProgress: (progress: DecodeProgress) => void,
): ReadData {
  let store: FileStore | undefined
  return async (_device, extent, signal) => {
    const configuration = readDatasetConfiguration(settings.dataset, settings.dataFolder)
    if (!isFileDataset(configuration)) return await readDataset(configuration, extent)
    const { dir, maximumBytes } = locateCache(settings, 'samples')
    const cache = maximumBytes > 0 && !store ? new RecordCache(dir, { maximumBytes }) : undefined
    store ??= new FileStore({ stateDir: dirname(settings.samplesFile), cache })
    const files = await listFiles(configuration, { extent, signal })
    return new FileSet(files, configuration, { store, onProgress: throttle(onProgress) })
  }
}

/** An invalid configuration turns the cache off. It fails the first job, which can report it. */
export function locateCache(
  { dataset, dataFolder, samplesFile }: Settings,
  name: 'samples' | 'features',
): { dir: string; maximumBytes: number } {
  const dir = join(getCacheDir(dirname(samplesFile)), name)
  try {
    return {
      dir,
      maximumBytes: readDatasetConfiguration(dataset, dataFolder).cacheBytes ?? DEFAULT_CACHE_BYTES,
    }
  } catch {
    return { dir, maximumBytes: 0 }
  }
}

function throttle(send: (progress: DecodeProgress) => void): (done: number, total: number) => void {
  let next: number | undefined
  return (done, total) => {
    const now = performance.now()
    next ??= now + PROGRESS_INTERVAL_MS
    if (now < next) return
    next = now + PROGRESS_INTERVAL_MS
    send({ done, total })
  }
}
