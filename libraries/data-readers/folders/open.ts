// Opens a data set whose samples are files: a folder of images or recordings, or a camera's frames.
import type { DatasetConfiguration } from '../configuration.ts'
import { listFrames } from '../frames/frames.ts'
import { assertUnitProtectable } from '../row-protection.ts'
import type { Extent } from '../sample-set.ts'
import type { EncodedFiles } from './encoded-files.ts'
import { getSourceId } from './file-set.ts'
import { type ListOptions, listFolder } from './list-folder.ts'

export function isFileDataset({ labels, frames }: DatasetConfiguration): boolean {
  return labels !== undefined || frames === true
}

/** With the `extent` of an earlier read, frames that were stored since then are left out. */
export async function listFiles(
  configuration: DatasetConfiguration,
  { extent, ...options }: ListOptions & { readonly extent?: Extent | undefined } = {},
): Promise<EncodedFiles> {
  if (!configuration.frames) return await listFolder(configuration, options)
  assertUnitProtectable(configuration)
  return await listFrames(
    configuration,
    extent?.source === getSourceId(configuration) ? extent.ends : undefined,
    options.onEmpty,
  )
}
