// Plans the inspection of a directory that has images or recordings but no manifests, and suggests manifests for it.
import { existsSync, readdirSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { Document, isScalar, visit } from 'yaml'
import { API_VERSION } from '#crds/common/names.ts'
import { MAX_MANIFEST_BYTES } from '#crds/validation/read.ts'
import type { FileList } from '#datasets/folders/file-list.ts'
import { hasMediaExtension, isAuxiliary } from '#datasets/folders/file-names.ts'
import { SkipLog } from '#datasets/folders/skip-log.ts'
import { walkFolder } from '#datasets/folders/walk.ts'
import { createPreprocessor } from '#datasets/media/media.ts'
import { sniffFormat } from '#datasets/media/sniff.ts'
import { getErrorMessage } from '#lib/errors.ts'
import { readBounded } from '#lib/files/bounded.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { findManifests } from '#local/folder/manifests.ts'
import { spreadIndices } from '#simulation/fleet/listed-files.ts'
import type { MediaSettings } from '#training/data/media.ts'
import type { Plan, Target } from '../plan.ts'
import { type Layout, type Names, guessLayout, hasSeveralSets, toClasses } from './guess-layout.ts'

interface Found extends Names {
  readonly dir: string
  readonly files: FileList
  readonly layout: Layout
}

const FILES = '**/*'
/** This many files are opened to guess the medium. */
const PROBES = 50
const MAX_SECONDS = 10
const NAME = 'samples'

/** Returns undefined if the directory has manifests, or has no images or recordings. */
export async function planWithoutManifests(
  path: string,
  device: string | undefined,
): Promise<Plan | undefined> {
  if (!isDirectory(path) || (await hasManifests(path))) return undefined
  const sets = await findSets(resolve(path)).catch((error: unknown) => {
    throw new InvalidFolderError([`${path}: ${getErrorMessage(error)}`])
  })
  const [first] = sets
  const input = first && (await guessInput(first.files))
  return input && planSets(sets, input, device)
}

/** Data sets often come with YAML and JSON files of their own. */
async function hasManifests(path: string): Promise<boolean> {
  const { place, files } = await findManifests(path).catch(() => ({ place: path, files: [] }))
  for (const file of files) {
    const bytes = await readBounded(file, MAX_MANIFEST_BYTES).catch(() => new Uint8Array())
    if (Buffer.from(bytes).includes('apiVersion')) return true
  }
  return place !== path
}

function planSets(sets: readonly Found[], input: MediaSettings, device: string | undefined): Plan {
  const classes = toClasses(sets.flatMap(({ layout }) => layout.classes ?? []))
  const best: Layout = sets.find(({ layout }) => layout.labels.type !== 'None')?.layout ?? {
    labels: { type: 'None' },
  }
  const described = {
    files: FILES,
    labels: best.labels,
    ...(best.labelColumns && { labelColumns: best.labelColumns }),
  }
  const dataset = {
    hostPath: '/',
    labelColumns: [],
    ...described,
    ...input,
    ...(classes && { labelClasses: padClasses(classes) }),
  }
  const all = sets.map(({ dir }): Target => ({
    device: basename(dir),
    folder: dir,
    datasetName: NAME,
    dataset,
    model: undefined,
  }))
  const targets = all.filter((target) => target.device === (device ?? target.device))
  if (targets.length === 0)
    throw new InvalidFolderError([
      `--device ${device}: unknown device; expected one of ${all.map((target) => target.device).join(', ')}`,
    ])
  return {
    targets,
    notes: [
      'there are no manifests, so the labels are guessed and the samples are not checked against a model',
      ...describeOtherColumns(best),
      ...describeClassOrder(classes),
    ],
    suggestion: formatSuggestion(described, input, suggestOutput(best.labels, classes)),
  }
}

function describeOtherColumns({ otherColumns, otherFileColumns }: Layout): string[] {
  const note = (text: string, names: readonly string[] | undefined): string[] =>
    names ? [`${text} ${names.map((name) => JSON.stringify(name)).join(', ')}`] : []
  return [
    ...note('check labels.fileColumn: the names of the files also fit', otherFileColumns),
    ...note(
      'check labelColumns: no column has a name such as label or class, and the table also has',
      otherColumns,
    ),
  ]
}

/** Only the user knows the order of a trained model's outputs. The note appears where the usual orders disagree. */
function describeClassOrder(classes: readonly string[] = []): string[] {
  const { compare } = new Intl.Collator('en', { numeric: true })
  const at = classes.findIndex((name, index) => compare(name, classes[index + 1] ?? name) > 0)
  if (at < 0) return []
  const [first, second] = classes.slice(at, at + 2).map((name) => JSON.stringify(name))
  return [
    `check classes: they are sorted as in torchvision's ImageFolder, which puts ${first} before ${second}; a trained model needs the order of its outputs`,
  ]
}

/** Returns the directory itself, or its subdirectories if each is a data set. */
async function findSets(root: string): Promise<Found[]> {
  const whole = await listSet(root)
  if (!hasSeveralSets(whole.layout, whole)) return [whole]
  const data = join(root, 'data')
  const dirs = isDirectory(data)
    ? [...listSubdirectories(data), join(root, 'test')]
    : listSubdirectories(root)
  const sets: Found[] = []
  for (const dir of dirs.filter(isDirectory)) sets.push(await listSet(dir))
  return sets.filter(({ media }) => media.length > 0)
}

function listSubdirectories(dir: string): string[] {
  return readdirSync(dir)
    .filter((name) => !isAuxiliary(name))
    .sort()
    .map((name) => join(dir, name))
}

function isDirectory(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory()
}

async function listSet(dir: string): Promise<Found> {
  const tables: string[] = []
  const log = new SkipLog((name) => {
    if (/\.[ct]sv$/i.test(name)) tables.push(name)
  })
  const files = await walkFolder(dir, FILES, { log })
  const media = Array.from({ length: files.count }, (_, index) => files.getName(index)).filter(
    hasMediaExtension,
  )
  return { dir, files, media, tables, layout: await guessLayout(dir, { media, tables }) }
}

/** Suggests the most frequent medium. For audio, suggests the median sample rate and a length that fits most files. */
async function guessInput(files: FileList): Promise<MediaSettings | undefined> {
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

function getQuantile(values: readonly number[], share: number): number {
  return values.toSorted((one, other) => one - other)[Math.floor(share * values.length)] ?? 1
}

function suggestOutput({ type }: Layout['labels'], classes: string[] | undefined): object | undefined {
  if (type === 'None') return { reconstruct: true }
  return classes && { classes: padClasses(classes) }
}

/** A model has at least two classes, but a device may have only one. */
function padClasses(classes: string[]): string[] {
  return classes.length > 1 ? classes : [...classes, `not-${classes.join()}`]
}

function formatSuggestion(dataset: object, input: MediaSettings, output: object | undefined): string {
  const profile = { nodeSelector: {}, datasets: [{ name: NAME, hostPath: `/srv/${NAME}`, ...dataset }] }
  const source = { storageUri: `configmap://${NAME}/model.onnx` }
  const model = { source, inputs: [input], ...(output && { outputs: [output] }) }
  return [formatManifest('DeviceProfile', profile), formatManifest('EdgeModel', model)].join('---\n')
}

/** Follows YAML 1.1, as kubectl does, so that classes such as `on` and `no` are quoted. */
function formatManifest(kind: string, spec: object): string {
  const manifest = { apiVersion: API_VERSION, kind, metadata: { name: NAME }, spec }
  const document = new Document(manifest, { compat: 'yaml-1.1' })
  visit(document, {
    Seq(_key, node) {
      node.flow = node.items.every(isScalar)
    },
  })
  return document.toString({ flowCollectionPadding: false })
}
