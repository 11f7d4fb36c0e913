// Finds the sets of images or recordings in a directory.
import { existsSync, readdirSync, statSync, globSync } from 'node:fs'
import { join, basename, dirname } from 'node:path'
import { FileList } from '#data-readers/folders/file-list.ts'
import { hasMediaExtension, isAuxiliary } from '#data-readers/folders/file-names.ts'
import { SkipLog } from '#data-readers/folders/skip-log.ts'
import { walkFolder } from '#data-readers/folders/walk.ts'
import { createPreprocessor } from '#data-readers/media/media.ts'
import { sniffFormat } from '#data-readers/media/sniff.ts'
import { spreadIndices } from '#simulation/fleet/listed-files.ts'
import { TEST_DIR } from '#simulation/test-set.ts'
import type { MediaSettings } from '#training/data/media.ts'
import type { Files } from '#data-readers/folders/labels/labeled-files.ts'
import { listExports } from '#data-readers/folders/labels/label-studio.ts'
import { adviseByName } from '#data-readers/unsupported/formats.ts'
import type { Settings } from '../settings.ts'
import { withPath } from '../sources.ts'
import { getQuantile } from '../columns/order.ts'
import { recognizeLayout, UNKNOWN } from './layouts/index.ts'
import {
  isMostlyNested,
  isSplit,
  isTable,
  type Layout,
  type Listing,
  listTopDirectories,
  SPLITS,
} from './layouts/layout.ts'

export interface MediaSet extends Listing {
  readonly files: Files
  readonly layout: Layout
  /** The other splits, if this is the training split of a directory. The first is the test set. */
  readonly splits?: readonly MediaSet[]
}

export const FILES = '**/*'
/** This many files are opened to guess the medium. */
const PROBES = 50
const MAX_SECONDS = 10

/** Returns the directory itself, or its subdirectories if each is a data set. Sets without media are omitted. */
export async function findSets(root: string, settings?: Settings): Promise<MediaSet[]> {
  const whole = await listSet(root, settings)
  if (!hasSeveralSets(whole)) return [whole]
  const data = join(root, 'data')
  const nodes = isDirectory(data) ? listSubdirectories(data).filter(isDirectory) : []
  const dirs = nodes.length > 0 ? [...nodes, join(root, TEST_DIR)] : listSubdirectories(root)
  const sets: MediaSet[] = []
  for (const dir of dirs.filter(isDirectory)) sets.push(await listSet(dir, settings))
  // The labels of the parts may be in a directory beside them, as YOLO's are.
  if (
    whole.layout.problem &&
    whole.layout.name !== UNKNOWN.name &&
    sets.every(({ layout }) => layout.problem)
  )
    return [whole]
  return sets.filter(({ media, layout }) => media.length > 0 || layout.embedded)
}

/** Whether each subdirectory looks like a data set of its own, as with one directory per node. */
function hasSeveralSets({ layout, media, others, splits }: MediaSet): boolean {
  if (splits || hasOwnLabels(layout)) return false
  if (layout.embedded) return new Set(others.filter(isTable).map((name) => dirname(name))).size > 1
  const dirs = new Set(listTopDirectories(media))
  const inner = others.filter((name) => dirs.has(dirname(name)))
  const tables = inner.filter(isTable)
  // A workbook in only some of the directories usually holds notes.
  const hasInnerLabels =
    tables.length >= Math.max(1, dirs.size) ||
    tables.some((name) => !/xlsx$/i.test(name)) ||
    listExports(inner.map((name) => basename(name))).length > 0
  return hasInnerLabels || media.length === 0 || isMostlyNested(media)
}

/** Whether a file or directory at the top describes everything below it. */
function hasOwnLabels({ table, embedded, labels }: Layout): boolean {
  return (table !== undefined && !embedded) || labels.directory !== undefined
}

function listSubdirectories(dir: string): string[] {
  return readdirSync(dir)
    .filter((name) => !isAuxiliary(name))
    .sort()
    .map((name) => join(dir, name))
}

export function isDirectory(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory()
}

/** Returns the training split of a directory that has splits. `dir` may also be a Parquet file. */
export async function listSet(dir: string, settings?: Settings): Promise<MediaSet> {
  const whole = await listWhole(dir, settings)
  const dirs = listTopDirectories(whole.layout.embedded ? whole.others.filter(isTable) : whole.media)
  const [train, ...others] = Object.values(SPLITS).flatMap((form) => dirs.filter((name) => form.test(name)))
  // MVTec AD has the masks of its test images beside the splits.
  const hasSplits =
    train !== undefined &&
    SPLITS.train.test(train) &&
    dirs.every((name) => isSplit(name) || name === 'ground_truth')
  if (!hasSplits || (whole.layout.table && hasOwnLabels(whole.layout))) return whole
  const training = await listWhole(join(dir, train), settings)
  if (training.layout.name === UNKNOWN.name && whole.layout.problem && whole.layout.name !== UNKNOWN.name)
    return whole
  const splits = await Promise.all(others.map((name) => listWhole(join(dir, name), settings)))
  return {
    ...training,
    splits,
    layout: {
      ...training.layout,
      name: `${training.layout.name}, with the splits ${[train, ...others].join(', ')}`,
    },
  }
}

async function listWhole(dir: string, settings: Settings | undefined): Promise<MediaSet> {
  const others: string[] = []
  const log = new SkipLog((name, reason) => {
    if (reason === 'strayFile' && statSync(join(dir, name), { throwIfNoEntry: false })?.isFile())
      others.push(name)
  })
  const files =
    dir.endsWith('.parquet') && !isDirectory(dir)
      ? new FileList('')
      : await withPath(dir, walkFolder(dir, FILES, { log }))
  const media = Array.from({ length: files.count }, (_, index) => files.getName(index)).filter(
    hasMediaExtension,
  )
  const layout = await recognizeLayout({ dir, media, others, settings })
  return { dir, files: layout.embedded ?? files, media, others, layout }
}

/** Throws if the directory has files of a known format that nodes do not read. */
export function rejectUnsupported(dir: string): void {
  for (const name of globSync(['*', '*/*', '*/*/*'], { cwd: dir })) {
    const advice = adviseByName(name)
    if (advice) throw new Error(`${join(dir, name)} is ${advice}`)
  }
}

/** Returns the most frequent medium. For audio, returns the median sample rate and a length that fits most files. */
export async function guessMedium({ files }: MediaSet): Promise<MediaSettings | undefined> {
  const probe = createPreprocessor({ audio: { sampleRate: 8000, samples: 2 } })
  const rates = [] as number[]
  const lengths = [] as number[]
  let images = 0
  for (const index of spreadIndices(files.count, PROBES)) {
    const bytes = await files.read(index)
    if (typeof bytes === 'string') continue
    images += Number(sniffFormat(bytes)?.kind === 'image')
    const { recording } = await probe.decode(bytes).catch(() => ({ recording: undefined }))
    if (!recording) continue
    rates.push(recording.sampleRate)
    lengths.push(recording.seconds)
  }
  if (rates.length <= images) return images > 0 ? { image: {} } : undefined
  const seconds = Math.min(MAX_SECONDS, Math.ceil(getQuantile(lengths, 0.9)))
  return { audio: { sampleRate: getQuantile(rates, 0.5), seconds } }
}
