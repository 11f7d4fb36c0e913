// Images or recordings inside Parquet files, as Hugging Face stores them.
import { basename, join } from 'node:path'
import { SkipLog } from '#data-readers/folders/skip-log.ts'
import type { Files } from '#data-readers/folders/labels/labeled-files.ts'
import type { Shard } from '#data-readers/formats/parquet/embedded.ts'
import { sniffFormat } from '#data-readers/media/sniff.ts'
import { withPath } from '../../sources.ts'
import { toCells } from '#data-readers/cells/table.ts'
import { toBoxes } from './boxes.ts'
import { readCells } from './label-table.ts'
import type { Layout, Listing } from './layout.ts'

const PROBES = 10

/** A listing without any name is that of a single file. */
export async function readParquet({ dir, media, others }: Listing): Promise<Layout | undefined> {
  const shards = others.filter((name) => name.endsWith('.parquet'))
  if (media.length > shards.length || (shards.length === 0 && !dir.endsWith('.parquet'))) return undefined
  const { openShard } = await import('#data-readers/formats/parquet/embedded.ts')
  const shard = await openShard(join(dir, shards[0] ?? '')).catch(() => undefined)
  for (const fileColumn of shard?.columns ?? []) {
    const layout = await describe(dir, shards, { ...(shard as Shard), fileColumn })
    if (layout) return layout
  }
  return undefined
}

async function describe(
  dir: string,
  shards: readonly string[],
  { columns, classes, fileColumn }: Shard & { fileColumn: string },
): Promise<Layout | undefined> {
  const { files, notes } = chooseShards(shards)
  const { listEmbedded } = await import('#data-readers/folders/embedded-files.ts')
  const embedded = await withPath(dir, listEmbedded(join(dir, files ?? ''), fileColumn, new SkipLog()))
  // An ordinary table may also have a column of bytes.
  if (!(await startsWithMedia(embedded))) return undefined
  const table = await readCells(dir, {
    ...(files && { files }),
    omits: (name) => columns.includes(name.split('.')[0] ?? ''),
  })
  if ([...table.columns.keys()].some((name) => name.includes('bbox')) && classes.size === 0)
    return toBoxes('Parquet')
  if (table.columns.size === 0 && columns.length > 1)
    throw new Error(`${dir}: masks inside Parquet are not read; save them as images/a.png and masks/a.png`)
  const named = [...table.columns].map(([name, cells]) => {
    const names = classes.get(name)
    return [
      name,
      names ? toCells(cells.first.map((index) => names[Number.parseInt(index)] ?? '')) : cells,
    ] as const
  })
  const [[column, names] = []] = classes
  return {
    name: 'Hugging Face Parquet',
    labels: { type: 'Parquet', fileColumn },
    files: files ?? '',
    embedded,
    count: embedded.count,
    table: { ...table, columns: new Map(named) },
    ...(column !== undefined && { output: { column, classes: [...new Set(names)] } }),
    notes,
  }
}

function chooseShards(shards: readonly string[]): { files?: string; notes: string[] } {
  if (shards.length === 0) return { notes: [] }
  const others = shards.filter((name) => !/(?:^|[-_])train/.test(basename(name))).length
  const [, separator] = shards.map((name) => /(^|[-_])train/.exec(basename(name))).find(Boolean) ?? []
  const prefix = separator ? `*${separator}` : ''
  if (others === 0 || others === shards.length) return { files: '**/*.parquet', notes: [] }
  return {
    files: `**/${prefix}train*.parquet`,
    notes: [`Parquet files of other splits than train are left out: ${others}`],
  }
}

async function startsWithMedia(files: Files): Promise<boolean> {
  for (let index = 0; index < Math.min(files.count, PROBES); index++) {
    const bytes = await files.read(index)
    if (typeof bytes !== 'string' && sniffFormat(bytes)) return true
  }
  return false
}
