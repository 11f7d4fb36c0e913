// A device's data sets where its training pod looks for them: what ends like the hostPath in data/<device>/ gets that place on the node's
// disk. So `/srv/traffic/samples.csv` is `data/<device>/samples.csv`, or `data/<device>/traffic/samples.csv` where two data sets have
// files of one name. Of a data set of several files the folder may be data/<device>/ itself.
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import type { FileDataset } from '#crds/readings.ts'

type Place = Pick<FileDataset, 'hostPath' | 'files'>

/** The file or folder of a device that stands for the hostPath. */
function standInFor(folder: string, { hostPath, files }: Place): string | undefined {
  const parts = hostPath.split('/').filter((part) => part !== '')
  const places = parts.map((_, index) => join(folder, ...parts.slice(index)))
  return [...places, ...(files === undefined ? [] : [folder])].find(existsSync)
}

/** Labelled rows that no device has, beside data/; readings are a database like those of the devices. */
export const testFileOf = ({ collected }: Pick<FileDataset, 'collected'>): string =>
  collected ? 'test.sqlite' : 'test.csv'

/** The path of a device's data set in its folder, as readTable takes it. */
export function pathIn(folder: string, dataset: Place): string {
  const found = standInFor(folder, dataset) ?? join(folder, basename(dataset.hostPath))
  return join(found, dataset.files ?? '')
}

/** Returns the paths that nothing is there for. */
export function placeData(disk: string, folder: string, datasets: readonly Place[]): string[] {
  // Folders first: a file may lie in one of them.
  const inOrder = [...datasets].sort((one, other) => one.hostPath.length - other.hostPath.length)
  const missing = inOrder.filter((dataset) => {
    const place = join(disk, dataset.hostPath)
    if (existsSync(place)) return false
    const found = standInFor(folder, dataset)
    if (found === undefined) return true
    mkdirSync(dirname(place), { recursive: true })
    symlinkSync(resolve(found), place)
    return false
  })
  return [...new Set(missing.map(({ hostPath }) => hostPath))]
}
