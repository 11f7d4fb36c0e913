// Pairs each image with its mask: a PNG with the same name, in another directory or with a suffix.
import { countOf } from '#util/text/count.ts'
import { noteGap } from '#data-readers/table/notes.ts'

import type { DatasetConfiguration } from '../../configuration.ts'
import { MismatchError } from '../../table/errors.ts'
import { listIndices } from '../../windows/select.ts'
import type { FileList } from '../file-list.ts'
import { removeMediaExtension } from '../file-names.ts'
import { HashMap, hashText } from '../hash.ts'
import type { Folder, LabeledFiles } from './labeled-files.ts'
import { SkipLog, noteCount } from '../skip-log.ts'
import { walkFolder } from '../walk.ts'
import { findColors } from './mask-colors.ts'

const SHARED_MASK = -2

export function isMask(name: string, configuration: DatasetConfiguration): boolean {
  return /\.png$/i.test(name) && isNamedAsMask(name.slice(0, -'.png'.length), configuration)
}

function isNamedAsMask(stem: string, { labels }: DatasetConfiguration): boolean {
  const { directory, suffix = '' } = labels ?? {}
  return (directory === undefined || stem.startsWith(`${directory}/`)) && stem.endsWith(suffix)
}

export async function labelByMasks(folder: Folder): Promise<LabeledFiles> {
  const { root, files, configuration, log, signal } = folder
  const { directory, suffix = '' } = configuration.labels ?? {}
  const pattern = `${directory === undefined ? '' : `${directory}/`}**/*${suffix}.png`
  const masks = await walkFolder(root, pattern, { log: new SkipLog(), signal })
  const partners = findPartners(folder, masks)
  if (configuration.protectedUnit && partners.includes(SHARED_MASK)) log.notes.unshift(noteGap('sharedMask'))
  const indices = listIndices(files.count, (index) => {
    const partner = partners[index] as number
    if (partner < 0) log.addUnlabeled(files.getName(index), 'noMask')
    return partner >= 0
  })
  const misnamed = listIndices(
    files.count,
    (index) =>
      partners[index] === -1 && isNamedAsMask(removeMediaExtension(files.getName(index)), configuration),
  )
  log.notes.push(...noteCount(misnamed.length, 'masks that are not named .png', 'convert them to PNG'))
  if (indices.length === 0 && !configuration.protectedUnit) {
    const example = `${directory ?? 'images'}/a${suffix}.png`
    throw new MismatchError(
      `it has ${countOf(files.count, 'file')} and ${countOf(masks.count, 'mask')}, but no pair; the mask of images/a.jpg must be ${example}: check labels.directory and labels.suffix`,
    )
  }
  const paired = indices.map((index) => partners[index] as number)
  const isUsed = new Uint8Array(masks.count)
  for (const mask of paired) isUsed[mask] = 1
  log.notes.push(...noteCount(isUsed.filter((flag) => flag === 0).length, 'masks without an image'))
  return {
    indices,
    labelColumns: [],
    labels: new Float32Array(),
    masks: { files: masks, indices: paired, colors: await findColors(folder) },
  }
}

/** Returns each image's mask, or -1. A mask that fits images in several directories gives SHARED_MASK for each. */
function findPartners({ files, configuration }: Folder, masks: FileList): Int32Array {
  const { directory, suffix = '' } = configuration.labels ?? {}
  const start = directory === undefined ? 0 : directory.length + 1
  const byStem = new HashMap(masks.count)
  for (let mask = 0; mask < masks.count; mask++)
    byStem.set(hashText(masks.getName(mask).slice(start, -`${suffix}.png`.length)), mask)
  const partners = new Int32Array(files.count).fill(-1)
  /** For each mask, the hash of the stem of the image that it belongs to; NaN if different stems claim it. */
  const owners = new Float64Array(masks.count).fill(-1)
  for (let index = 0; index < files.count; index++) {
    const stem = removeMediaExtension(files.getName(index))
    const mask = findMask(byStem, stem, directory !== undefined)
    if (mask === undefined) continue
    partners[index] = mask
    owners[mask] = owners[mask] === -1 || owners[mask] === hashText(stem) ? hashText(stem) : NaN
  }
  return partners.map((mask) => (Number.isNaN(owners[mask]) ? SHARED_MASK : mask))
}

/** With a directory of masks, the image's outer directories, such as images/, are dropped until a mask fits. */
function findMask(byStem: HashMap, stem: string, mayShorten: boolean): number | undefined {
  const mask = byStem.get(hashText(stem))
  if (mask !== undefined || !mayShorten || !stem.includes('/')) return mask
  return findMask(byStem, stem.slice(stem.indexOf('/') + 1), true)
}
