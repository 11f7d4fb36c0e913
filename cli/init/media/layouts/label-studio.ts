// An export of Label Studio as JSON, JSON-MIN or CSV, beside the files.
import { join } from 'node:path'
import { createUrlMatcher, listExports, toAnnotations } from '#data-readers/folders/labels/label-studio.ts'
import { toBoxes } from './boxes.ts'
import { readCells } from './label-table.ts'
import type { Layout, Listing } from './layout.ts'
import { peek } from './peek.ts'

const NAME = 'Label Studio'
const MARK = /\b(?:annotation_id|from_name)\b/
const BOOKKEEPING = new Set([
  'id',
  'annotator',
  'annotation_id',
  'created_at',
  'updated_at',
  'lead_time',
  'agreement',
])
const REGION = /^[[{].*"(?:x|points|rle|start)":/
const MAX_FILES = 20

export async function readLabelStudio({ dir, media, others }: Listing): Promise<Layout | undefined> {
  const [newest] = listExports(others)
  const file = media.length > 0 && (newest ?? (await findRenamed(dir, others)))
  if (!file) return undefined
  const table = await readCells(join(dir, file), {
    toRows: toAnnotations,
    omits: (name) => BOOKKEEPING.has(name),
  })
  const match = createUrlMatcher({ count: media.length, getName: (index) => media[index] ?? '' })
  const columns = [...table.columns].map(([name, { first }]) => ({
    name,
    isRegion: first.some((cell) => REGION.test(cell)),
    rowFiles: first.map((cell) => (/[/.]/.test(cell) ? (media[match(cell, true)] ?? '') : '')),
  }))
  const urls = columns.find(({ rowFiles }) => rowFiles.some(Boolean))
  if (!urls)
    throw new Error(`${file} as an export of ${NAME}: it names none of the files; copy them beside it`)
  if (columns.length === 1) throw new Error(`${file} as an export of ${NAME}: it has no annotations`)
  const plain = columns.filter(({ isRegion }) => !isRegion).map(({ name }) => name)
  if (plain.length === 1) return toBoxes(NAME)
  const cells = [...table.columns]
    .filter(([name]) => plain.includes(name))
    .map(
      ([name, { first, counts }]) =>
        // Several choices for one file are no class.
        [name, { first, counts: new Map([...counts].filter(([text]) => !/^[[{]/.test(text))) }] as const,
    )
  return {
    name: NAME,
    labels: { type: 'LabelStudio', ...(file !== newest && { file }), fileColumn: urls.name },
    table: { ...table, columns: new Map(cells) },
    ...(plain.includes('choice') && { output: { column: 'choice' } }),
    rowFiles: urls.rowFiles,
    count: new Set(urls.rowFiles.filter(Boolean)).size,
    notes: plain.length < columns.length ? ['the bounding boxes or regions in the export are not read'] : [],
  }
}

async function findRenamed(dir: string, others: readonly string[]): Promise<string | undefined> {
  for (const name of others.filter((path) => /^[^/]+\.(?:json|[ct]sv)$/.test(path)).slice(0, MAX_FILES))
    if (MARK.test(await peek(join(dir, name)))) return name
  return undefined
}
