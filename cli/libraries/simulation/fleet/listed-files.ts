// Describes folders of images or audio as plain data that can be sent to threads. Each thread lists the folders again.
import { createHash } from 'node:crypto'
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import type { EncodedFiles } from '#data-readers/folders/encoded-files.ts'
import { listFiles } from '#data-readers/folders/open.ts'
import { getNoteTexts, prefixNote } from '#data-readers/table/notes.ts'
import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { sumSkipped } from '#federation/wire/reports/skipped.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { concat } from '#util/typed-arrays.ts'

/** Has the fields of a Table that are needed to share samples among devices. */
export interface ListedFiles {
  /** The folders' settings, which differ only in their paths. */
  readonly folders: readonly [DatasetConfiguration, ...DatasetConfiguration[]]
  readonly path: string
  /** Number of samples. Broken files are found only when they are decoded. */
  readonly rows: number
  readonly labelColumns: readonly string[]
  /** Empty if the files have masks. */
  readonly labels: Float32Array
  readonly report: DataReport
  readonly namesDigest: string
}

export async function listFolders(folders: ListedFiles['folders']): Promise<ListedFiles> {
  const all = await listAll(folders)
  const { path, count: rows, labelColumns, labels, skipped, notes } = all
  const report = { rows, samples: rows, skipped, notes: getNoteTexts(notes) }
  return { folders, path, rows, labelColumns, labels, report, namesDigest: digestNames(all) }
}

/** Throws a TrainingFailure if files were added or removed since `listFolders`, because indices would have shifted. */
export async function reopenFolders(listed: ListedFiles): Promise<EncodedFiles> {
  const { folders, path, namesDigest } = listed
  const files = await listAll(folders)
  if (digestNames(files) !== namesDigest)
    throw new TrainingFailure('DatasetUnreadable', `data set ${path}: its files have changed; start again`)
  return files
}

/** Returns `wanted` of the numbers below `count`, at even intervals. */
export function spreadIndices(count: number, wanted: number): Uint32Array {
  const length = Math.min(count, wanted)
  return Uint32Array.from({ length }, (_, index) => Math.floor((index * count) / length))
}

async function listAll([first, ...others]: ListedFiles['folders']): Promise<EncodedFiles> {
  const parts = [await listFiles(first)] as [EncodedFiles, ...EncodedFiles[]]
  for (const folder of others) parts.push(await listFiles(folder))
  return others.length === 0 ? parts[0] : concatenateFiles(parts)
}

function concatenateFiles(parts: readonly [EncodedFiles, ...EncodedFiles[]]): EncodedFiles {
  const [{ path, labelColumns, hasMasks = false, times, columns }] = parts
  const owners = Uint32Array.from(parts.flatMap(({ count }, part) => new Array<number>(count).fill(part)))
  let total = 0
  const starts = parts.map(({ count }) => (total += count) - count)
  const locate = (index: number) => {
    const part = owners[index] ?? 0
    return { part, files: parts[part] ?? parts[0], own: index - (starts[part] ?? 0) }
  }
  const use =
    <Result>(get: (place: ReturnType<typeof locate>) => Result) =>
    (index: number): Result =>
      get(locate(index))
  return {
    path,
    labelColumns,
    hasMasks,
    colors: parts[0].colors && mergeColors(parts),
    count: owners.length,
    labels: Float32Array.from(parts.flatMap(({ labels }) => [...labels])),
    columns: columns && {
      ...columns,
      rows: owners.length,
      features: concat(
        parts.flatMap((part) => (part.columns ? [part.columns.features] : [])),
        (length) => new Float32Array(length),
      ),
    },
    weights: parts[0].weights && Float32Array.from(parts.flatMap(({ weights = [] }) => [...weights])),
    groups: parts[0].groups && Float64Array.from(parts.flatMap(({ groups = [] }) => [...groups])),
    times: times && Float64Array.from(parts.flatMap((part) => [...(part.times ?? [])])),
    skipped: sumSkipped(parts.map(({ skipped }) => skipped)),
    notes: parts.flatMap((part) =>
      part.notes.map((note) => (part.path === path ? note : prefixNote(part.path, note))),
    ),
    getName: use(({ part, files, own }) => `${part}/${files.getName(own)}`),
    getStamp: use(({ files, own }) => files.getStamp(own)),
    read: use(({ files, own }) => files.read(own)),
  }
}

function mergeColors(parts: readonly EncodedFiles[]): EncodedFiles['colors'] {
  const merged = new Map(parts.flatMap(({ colors = [] }) => colors))
  const odd = parts.find(({ colors = [] }) => colors.some(([color, label]) => merged.get(color) !== label))
  if (odd)
    throw new TrainingFailure(
      'DatasetMismatch',
      `data set ${odd.path}: another directory gives one of its colors another class, so their files cannot be pooled`,
    )
  return [...merged]
}

function digestNames(files: EncodedFiles): string {
  const hash = createHash('sha256')
  for (let index = 0; index < files.count; index++) hash.update(`${files.getName(index)}\0`)
  return hash.digest('hex')
}
