// Reads a pod's data set in the training thread: a table, or files with the caches in the campaign's directory.
import { dirname, join } from 'node:path'

import { DEFAULT_CACHE_BYTES, readDatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset } from '#data-readers/dataset.ts'
import { FileSet } from '#data-readers/folders/file-set.ts'
import { FileStore } from '#data-readers/folders/file-store.ts'
import { isFileDataset, listFiles } from '#data-readers/folders/open.ts'
import { RecordCache } from '#util/cache/record-cache.ts'

import { getCacheDir, removeCaches } from '../../state-dir/cache-dir.ts'
import type { ReadData } from '../data/campaign-samples.ts'
import type { DecodeProgress, ThreadSettings } from '../jobs.ts'

const PROGRESS_INTERVAL_MS = 10_000

type Settings = Pick<ThreadSettings, 'dataset' | 'dataFolder' | 'samplesFile'>

export function createDataReader(
  settings: Settings,
  onProgress: (progress: DecodeProgress) => void,
): ReadData {
  let store: FileStore | undefined
  return async (_device, extent, signal, ofJob) => {
    const configuration = { ...readDatasetConfiguration(settings.dataset, settings.dataFolder), ...ofJob }
    if (!isFileDataset(configuration)) return await readDataset(configuration, extent)
    store ??= openStore(settings)
    // Without files there is no scan, which would purge their copies.
    const onEmpty = () => removeCaches(dirname(settings.samplesFile))
    const files = await listFiles(configuration, { extent, signal, onEmpty })
    return new FileSet(files, configuration, { store, onProgress: throttle(onProgress) })
  }
}

function openStore(settings: Settings): FileStore {
  const { dir, maximumBytes } = locateCache(settings, 'samples')
  // Opening deletes the records beyond the limit, so a cache that was turned off is opened too.
  const cache = new RecordCache(dir, { maximumBytes })
  return new FileStore({
    stateDir: dirname(settings.samplesFile),
    cache: maximumBytes > 0 ? cache : undefined,
  })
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
