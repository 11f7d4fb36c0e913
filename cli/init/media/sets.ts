// Finds the sets of images or recordings in a directory.
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { FileList } from '#datasets/folders/file-list.ts'
import { hasMediaExtension, isAuxiliary } from '#datasets/folders/file-names.ts'
import { SkipLog } from '#datasets/folders/skip-log.ts'
import { walkFolder } from '#datasets/folders/walk.ts'
import { createPreprocessor } from '#datasets/media/media.ts'
import { sniffFormat } from '#datasets/media/sniff.ts'
import { spreadIndices } from '#simulation/fleet/listed-files.ts'
import { TEST_DIR } from '#simulation/test-set.ts'
import type { MediaSettings } from '#training/data/media.ts'
import { withPath } from '../sources.ts'
import { getQuantile } from '../tables/order.ts'
import { guessLayout, hasSeveralSets, type Layout, type Names } from './layout.ts'

export interface MediaSet extends Names {
  readonly dir: string
  readonly files: FileList
  readonly layout: Layout
}

export const FILES = '**/*'
/** This many files are opened to guess the medium. */
const PROBES = 50
const MAX_SECONDS = 10

/** Returns the directory itself, or its subdirectories if each is a data set. Sets without media are omitted. */
export async function findSets(root: string): Promise<MediaSet[]> {
  const whole = await listSet(root)
  if (!hasSeveralSets(whole.layout, whole)) return [whole]
  const data = join(root, 'data')
  const dirs = isDirectory(data)
    ? [...listSubdirectories(data), join(root, TEST_DIR)]
    : listSubdirectories(root)
  const sets: MediaSet[] = []
  for (const dir of dirs.filter(isDirectory)) sets.push(await listSet(dir))
  return sets.filter(({ media }) => media.length > 0)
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

export async function listSet(dir: string): Promise<MediaSet> {
  const tables: string[] = []
  const log = new SkipLog((name) => {
    if (/\.([ct]sv|parquet|jsonl)$/i.test(name)) tables.push(name)
  })
  const files = await withPath(dir, walkFolder(dir, FILES, { log }))
  const media = Array.from({ length: files.count }, (_, index) => files.getName(index)).filter(
    hasMediaExtension,
  )
  return { dir, files, media, tables, layout: await guessLayout(dir, { media, tables }) }
}

/** Returns the most frequent medium. For audio, returns the median sample rate and a length that fits most files. */
export async function guessMedium({ files }: MediaSet): Promise<MediaSettings | undefined> {
  const probe = createPreprocessor({ audio: { sampleRate: 8000, samples: 2 } })
  const [rates, lengths] = [[] as number[], [] as number[]]
  let images = 0
  for (const index of spreadIndices(files.count, PROBES)) {
    const bytes = files.read(index)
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
