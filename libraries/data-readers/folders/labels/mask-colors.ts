// Reads the colors of the masks' classes from the manifest or from an export. Messages quote no line of the export.
import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'

import { type MaskColors, OTHER_COLOR } from '../../media/mask.ts'
import { Classes } from '../../table/classes.ts'
import { MismatchError, UnreadableError } from '../../table/errors.ts'
import { noteCount } from '../skip-log.ts'
import { type Folder, rethrowFor } from './labeled-files.ts'

interface NamedColor {
  readonly name: string
  /** CVAT lists the labels of boxes and tags without one. */
  readonly color: number | undefined
}

const MAX_BYTES = 2 ** 16
const LINES = [
  // CVAT: name:r,g,b:parts:actions
  /^(?<name>.+):(?<rgb>\d+,\d+,\d+)?:[^:]*:[^:]*$/,
  // CamVid: r g b name
  /^(?<rgb>\d+\s+\d+\s+\d+)\s+(?<name>.+)$/,
  /^(?<name>[^,:]+)[,:]\s*(?<rgb>\d+,\s*\d+,\s*\d+)$/,
]
const NOT_AN_ENTRY = /^(?:#|$|\w+,\s*r(?:ed)?,\s*g)/i

export async function readColorMap(path: string): Promise<NamedColor[]> {
  const found = await stat(path)
  if (!found.isFile() || found.size > MAX_BYTES)
    throw new UnreadableError(`expected a file of at most ${MAX_BYTES} bytes`)
  return (await readFile(path, 'utf8')).split('\n').flatMap((line, index) => {
    if (NOT_AN_ENTRY.test(line.trim())) return []
    const { name, rgb } = LINES.map((form) => form.exec(line.trim())?.groups).find(Boolean) ?? {}
    const channels = rgb?.split(/\D+/).map(Number)
    if (name === undefined || channels?.some((value) => value > 255))
      throw new UnreadableError(
        `line ${index + 1} is not like "road:128,64,128::", "128 64 128 road" or "road,128,64,128"`,
      )
    return { name: name.trim(), color: channels?.reduce((color, value) => color * 256 + value) }
  })
}

/** Names decide the classes, because each node's export may list them in another order. */
export async function findColors(folder: Folder): Promise<MaskColors | undefined> {
  const listed = await listColors(folder)
  if (!listed) return undefined
  const { labelClasses } = folder.configuration
  if (!labelClasses || labelClasses.length > OTHER_COLOR)
    throw new MismatchError(`masks in color need 2 to ${OTHER_COLOR} classes in the EdgeModel's outputs`)
  const classes = new Classes(labelClasses)
  const colors = new Map<number, number>()
  for (const { name, color } of listed) {
    if (color === undefined) continue
    const label = classes.get(name) ?? OTHER_COLOR
    if ((colors.get(color) ?? label) !== label)
      throw new MismatchError('two classes have the same color; choose one for it in labels.colors')
    colors.set(color, label)
  }
  const used = [...colors.values()]
  folder.log.notes.push(
    ...noteCount(
      used.filter((label) => label === OTHER_COLOR).length,
      "colors whose name is not among the EdgeModel's classes",
    ),
    ...noteCount(labelClasses.filter((_, label) => !used.includes(label)).length, 'classes without a color'),
  )
  return [...colors].sort(([one], [other]) => one - other)
}

async function listColors({ root, configuration }: Folder): Promise<NamedColor[] | undefined> {
  const { file, colors } = configuration.labels ?? {}
  if (file === undefined)
    return colors?.map(({ class: name, color }) => ({ name, color: Number.parseInt(color.slice(1), 16) }))
  return await readColorMap(join(root, file)).catch(rethrowFor(`labels.file ${file}`))
}
