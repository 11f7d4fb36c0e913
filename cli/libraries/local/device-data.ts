// Links a device's data files onto its simulated disk, where the training pod expects them. A hostPath maps to the
// longest matching suffix under data/<device>/: `/srv/traffic/samples.csv` is `data/<device>/traffic/samples.csv` or
// `data/<device>/samples.csv`. A multi-file data set may also use data/<device>/ itself as its directory.
import { existsSync, mkdirSync, readdirSync, statSync, symlinkSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import type { FileDataset } from '#crds/device-profile/readings.ts'

type DatasetLocation = Pick<FileDataset, 'hostPath' | 'files' | 'labels'>

function findLocalPath(dir: string, { hostPath, files, labels }: DatasetLocation): string | undefined {
  const parts = hostPath.split('/').filter((part) => part !== '')
  const candidates = parts.map((_, index) => join(dir, ...parts.slice(index)))
  const found = candidates.find(
    (path) => existsSync(path) && !(labels && files && isPartOfDataset(path, dir, labels)),
  )
  return found ?? (files !== undefined && existsSync(dir) ? dir : undefined)
}

/** Detects a subdirectory that only happens to be named like the hostPath, such as a class or `images`. */
function isPartOfDataset(path: string, dir: string, labels: NonNullable<FileDataset['labels']>): boolean {
  if (!statSync(path).isDirectory()) return true
  const marker = labels.file ?? labels.directory
  if (marker !== undefined) return !existsSync(join(path, marker)) && existsSync(join(dir, marker))
  return (
    labels.type === 'Folder' && readdirSync(path, { withFileTypes: true }).every((entry) => entry.isFile())
  )
}

/** Returns the path of a data set in a device's data directory, in the form that readTable accepts. */
export function resolveDatasetPath(dir: string, dataset: DatasetLocation): string {
  const found = findLocalPath(dir, dataset) ?? join(dir, basename(dataset.hostPath))
  return join(found, dataset.files ?? '')
}

/**
 * Returns the path of a table of delayed labels on the device that has the data set at `path`. The device's directory is
 * `path` without the end of the data set's own location. A test set finds the table in the campaign folder too.
 */
export function resolveLabelsPath(path: string, dataset: DatasetLocation, labels: DatasetLocation): string {
  const dirs: string[] = []
  let dir = resolve(path)
  for (const part of join(dataset.hostPath, dataset.files ?? '')
    .split('/')
    .toReversed()) {
    if (part !== basename(dir) && dirs.length > 0) break
    dirs.unshift((dir = dirname(dir)))
  }
  const candidates = basename(dir) === 'test' ? [...dirs, dirname(dir)] : dirs
  const found = candidates.find((each) => findLocalPath(each, { hostPath: labels.hostPath }))
  return resolveDatasetPath(found ?? dir, labels)
}

/** Symlinks the data sets onto the disk. Returns the host paths that have no matching file. */
export function linkDatasets(disk: string, dir: string, datasets: readonly DatasetLocation[]): string[] {
  // Link directories first, because they may contain the file of another data set.
  const inOrder = [...datasets].sort((one, other) => one.hostPath.length - other.hostPath.length)
  const missing = inOrder.filter((dataset) => {
    const target = join(disk, dataset.hostPath)
    if (existsSync(target)) return false
    const found = findLocalPath(dir, dataset)
    if (found === undefined) return true
    mkdirSync(dirname(target), { recursive: true })
    symlinkSync(resolve(found), target)
    return false
  })
  return [...new Set(missing.map(({ hostPath }) => hostPath))]
}
