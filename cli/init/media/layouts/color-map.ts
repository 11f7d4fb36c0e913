// Adds the classes of an export's color map to a layout of masks. A gray mask holds the line numbers of that map.
import { join } from 'node:path'
import { readColorMap } from '#data-readers/folders/labels/mask-colors.ts'
import { GRID } from '#data-readers/folders/mask-classes.ts'
import { listMaskLabels } from '#data-readers/folders/sample-codec.ts'
import { createMaskPreprocessor, type MaskColors, OTHER_COLOR } from '#data-readers/media/mask.ts'
import { readBounded } from '#util/files/bounded.ts'
import { spreadIndices } from '#simulation/fleet/listed-files.ts'
import { withPath } from '../../sources.ts'
import { type Layout, type Listing, noteUnread } from './layout.ts'
import { peek } from './peek.ts'

const COLOR_MAPS = ['labelmap.txt', 'label_colors.txt', 'class_dict.csv']
/** The offset of a PNG's color type, and the bit that is set there unless the pixels are gray. */
const COLOR_TYPE = { offset: 25, hasColor: 2 }
const PROBES = 20
const MAX_PROBE_BYTES = 2 ** 24

export async function withColorMap(
  { dir, others }: Listing,
  layout: Layout,
  masks: readonly string[],
): Promise<Layout> {
  const plain = { ...layout, count: masks.length }
  const file = COLOR_MAPS.find((name) => others.includes(name))
  if (file === undefined) return plain
  const probes = Array.from(spreadIndices(masks.length, PROBES), (index) => join(dir, masks[index] ?? ''))
  try {
    const { classes, isGray } = await withPath(join(dir, file), readClasses(join(dir, file), probes))
    return { ...plain, labels: { ...layout.labels, ...(!isGray && { file }) }, output: { classes } }
  } catch (error) {
    return { ...plain, notes: [...(layout.notes ?? []), noteUnread(error)] }
  }
}

async function readClasses(path: string, masks: readonly string[]) {
  const lines = await readColorMap(path)
  const names = lines.map(({ name }) => name)
  const isGray = ((await peek(masks[0] ?? '')).charCodeAt(COLOR_TYPE.offset) & COLOR_TYPE.hasColor) === 0
  // Models usually score the background first, wherever the export lists it.
  const classes = [...new Set([...names.filter((name) => !isGray && name === 'background'), ...names])]
  if (classes.length < 2 || classes.length > OTHER_COLOR || (isGray && classes.length < names.length))
    throw new Error(`expected 2 to ${OTHER_COLOR} classes with different names`)
  const colors = isGray ? undefined : lines.map(({ color = -1 }) => [color, 0] as const)
  const labels = listMaskLabels({ classes: classes.length, colors })
  const fits = (await readValues(masks, colors)).every(
    (values) => !values?.some((value) => (labels[value] ?? 0) < 0),
  )
  // Gray values and palettes can be read without a map. Other masks need even an incomplete one.
  if (!fits && (await readValues(masks)).every(Boolean))
    throw new Error('the masks have values or colors that it does not list')
  return { classes, isGray }
}

async function readValues(masks: readonly string[], colors?: MaskColors) {
  const grid = createMaskPreprocessor(GRID, {}, colors)
  const read = async (path: string) => (await grid.decode(await readBounded(path, MAX_PROBE_BYTES))).record
  const values: (Uint8Array | undefined)[] = []
  for (const path of masks) values.push(await read(path).catch(() => undefined))
  return values
}
