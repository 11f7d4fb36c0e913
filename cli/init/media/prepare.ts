// Lists the user's images or recordings, and returns the proposal with the data files of its folder.
import { dirname, join, resolve } from 'node:path'
import { selectRows } from '#data-readers/cells/table.ts'
import { listExports } from '#data-readers/folders/labels/label-studio.ts'
import { sumBy } from '#util/sum.ts'
import { readModelPorts } from '../columns/match-model.ts'
import { note } from '../decisions.ts'
import type { InitFlags } from '../flags.ts'
import type { Prepared } from '../prepared.ts'
import { extend, toDraft } from '../proposal.ts'
import { applySettings, type Request } from '../settings.ts'
import { checkSplit, nameSources } from '../sources.ts'
import { formatCsv } from '../tables/split.ts'
import type { Entry } from '../write-folder.ts'
import { isTable, type Layout, toStem } from './layouts/layout.ts'
import { PARQUET_FILE, proposeForMedia } from './propose.ts'
import { findSets, guessMedium, isDirectory, listSet, type MediaSet } from './sets.ts'
import { findTestSet, linkTestSet, listTestSet } from './test-set.ts'

/** Returns undefined unless the data is images or recordings. */
export async function prepareMedia(
  name: string,
  flags: Request,
  model: Uint8Array | undefined,
): Promise<Prepared | undefined> {
  const { sets, test } = await listSets(flags)
  const [first] = sets
  // A directory of tables may have a plot or two.
  const isMedia =
    sumBy(
      sets,
      ({ media, others, layout }) => layout.embedded?.count ?? media.length - others.filter(isTable).length,
    ) > 0
  const medium = first && isMedia ? await guessMedium(first) : undefined
  if (!first || !medium) return undefined
  if (!model) throw new Error(describeMissingModel(flags))
  checkFlags(flags)
  const sources = nameSources(
    sets.map(({ dir, splits }) => ({ path: splits ? dirname(dir) : dir, isDirectory: isDirectory(dir) })),
  )
  checkSplit(flags, sources, 'directory')
  if (flags.task !== 'anomalies') checkLayouts(test ? [...sets, test] : sets)
  const names = [...sources.keys()]
  const nodes = new Map(sets.map((set, at) => [names[at] ?? '', set]))
  const proposal = extend(
    proposeForMedia(name, { nodes, test, medium }, flags, readModelPorts(model)),
    ({ dataset }) => applySettings(dataset, flags.given),
  )
  const link = (path: string, { dir }: MediaSet): Entry => ({
    path: isDirectory(dir) ? path : join(path, PARQUET_FILE),
    target: resolve(dir),
  })
  const tests = linkTestSet(test, first)
  const links = [...nodes].map(([node, set]) => link(join('data', node), set))
  if ((flags.nodes ?? 1) === 1) return { proposal, entries: [...links, ...tests] }
  const { csv, sheet, rename } = flags.given.settings
  if ((csv ?? sheet ?? rename) !== undefined)
    throw new Error(
      '--nodes cannot split a label table that needs csv, sheet or rename; pass one directory per node, or --nodes 1',
    )
  const { rows, entries } = split(first, flags.nodes ?? 1, toDraft(proposal).dataset.groupBy)
  const others = first.files.count - first.media.length
  const notes = [
    ...(others > 0 ? [`files without the extension of an image or a recording are left out: ${others}`] : []),
    'the nodes have hard links to the files, or copies on another file system',
  ].map((text) => note('files', text))
  return { proposal: extend({ ...proposal, rows }, () => notes), entries: [...entries, ...tests] }
}

/** A single directory may hold one directory per node, and the test set. */
async function listSets(flags: Request): Promise<{ sets: MediaSet[]; test?: MediaSet | undefined }> {
  const {
    data,
    test,
    given: { settings },
  } = flags
  const [only, ...others] = data
  if (only === undefined || !data.every((path) => isDirectory(path) || path.endsWith('.parquet')))
    return { sets: [] }
  const sets =
    others.length === 0 && isDirectory(only)
      ? await findSets(only, settings)
      : await Promise.all(data.map((dir) => listSet(dir, settings)))
  if (test !== undefined && sets.some(({ media, layout }) => media.length > 0 || layout.embedded))
    return {
      sets: sets.filter(
        ({ dir, layout }) =>
          resolve(dir) !== resolve(test) || (layout.embedded && layout.files?.includes('train')),
      ),
      test: await listTestSet(test, sets, settings),
    }
  const found = findTestSet(sets, others.length === 0)
  return { sets: sets.filter((set) => set !== found), test: found }
}

function checkFlags({ splitBy, horizon, ignore, sheet, task, category, number, window }: InitFlags): void {
  if (
    (splitBy ?? horizon ?? ignore ?? sheet ?? category ?? number ?? window) !== undefined ||
    task === 'forecast'
  )
    throw new Error(
      '--sheet, --ignore, --category, --number, --window, --split-by, --horizon and --task forecast apply only to tables; split images or audio with --nodes',
    )
}

/** One data set describes all nodes and the test set. */
function checkLayouts([first, ...others]: readonly MediaSet[]): void {
  const describe = (set: MediaSet | undefined): string => JSON.stringify(set?.layout.labels)
  if (first?.layout.problem) throw new Error(`${first.dir} ${first.layout.problem}`)
  const odd = others.find((set) => describe(set) !== describe(first))
  if (odd)
    throw new Error(
      `${odd.dir} has the labels ${describe(odd)}, but ${first?.dir} has ${describe(first)}; give all directories one layout`,
    )
}

/** Deals the files in turn. An image, its mask and its row of the label table have the same stem and stay together, as does a group. */
function split({ dir, media, others, layout }: MediaSet, count: number, groupBy: readonly string[] = []) {
  const { labels, table } = layout
  const { type, suffix = '', file = listExports(others)[0] ?? '' } = labels
  if (layout.embedded)
    throw new Error(
      '--nodes cannot split Parquet files of images or audio; pass one file or directory per node, or --nodes 1',
    )
  const toKey = (name: string): string =>
    type === 'Masks' || table ? toStem(name.replace(`${suffix}.png`, '.png')) : name
  const keys = [...new Set(media.map(toKey))]
  if (keys.length < 2 * count) throw new Error(`--nodes ${count}: ${dir} has only ${keys.length} samples`)
  const groups = findGroups(layout, groupBy, toKey)
  const units = [...Map.groupBy(keys, (key) => groups.get(key) ?? key).values()]
  const owners = new Map(
    units.flatMap((unit, at) => unit.map((key) => [key, `node-${(at % count) + 1}`] as const)),
  )
  const getOwner = (name: string): string => owners.get(toKey(name)) ?? 'node-1'
  const entries: Entry[] = media.map((name) => ({
    path: join('data', getOwner(name), name),
    original: join(dir, name),
  }))
  entries.push(...splitTable(layout, file, getOwner))
  const shares = Map.groupBy(owners.values(), (node) => node)
  const copies = type === 'Masks' && file ? [...shares.keys()] : []
  entries.push(...copies.map((node) => ({ path: join('data', node, file), original: join(dir, file) })))
  return { rows: new Map([...shares].map(([node, { length }]) => [node, length])), entries }
}

/** Returns the group of each file that the label table lists, by the file's key. */
function findGroups(
  { table, labels, rowFiles }: Layout,
  groupBy: readonly string[],
  toKey: (name: string) => string,
): Map<string, string> {
  const files =
    groupBy.length > 0 ? (rowFiles ?? table?.columns.get(labels.fileColumn ?? '')?.first) : undefined
  const getGroup = (row: number): string =>
    JSON.stringify(groupBy.map((name) => table?.columns.get(name)?.first[row]))
  return new Map(files?.map((name, row) => [toKey(name), getGroup(row)]))
}

function splitTable(
  { table, labels, rowFiles }: Layout,
  file: string,
  getOwner: (name: string) => string,
): Entry[] {
  if (!table) return []
  if (table.isPartial) throw new Error(`${file} is too large to split; pass one directory per node`)
  const cells = rowFiles ?? table.columns.get(labels.fileColumn ?? '')?.first ?? []
  return [...Map.groupBy(cells.keys(), (row) => getOwner(cells[row] ?? ''))].map(([node, rows]) => ({
    path: join('data', node, file),
    content: formatCsv(selectRows(table, rows)),
  }))
}

function describeMissingModel({ model }: Request): string {
  return model === undefined
    ? '--model is required for images and audio, because the built-in model takes only tables'
    : `--model ${model} takes only tables; for images and audio, pass the ONNX file of a network`
}
