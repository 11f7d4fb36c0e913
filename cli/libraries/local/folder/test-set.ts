// Finds a folder's test set: a file `test.<extension>` next to data/, or a directory `test/` laid out like a device's.
import { copyFileSync, existsSync, globSync, mkdirSync, readdirSync, statSync, symlinkSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import { linkDatasets, resolveDatasetPath } from '../device-data.ts'
import { DATA_DIR } from './manifests.ts'

type DatasetLocation = Pick<FileDataset, 'hostPath' | 'files' | 'collected' | 'labels' | 'frames'>
type Labeled = { readonly labels?: Readonly<Record<string, string>> | undefined }

/** The evaluator whose data is the test set. */
export const TEST_DEVICE = 'test'
/** Marks an evaluator that stands apart from the folder's other devices. The value says where its data is. */
export const APART_LABEL = 'tributary.dev/local-evaluator'
export const TEST_SET_DATA = 'TestSet'

export const isApart = ({ labels }: Labeled): boolean => labels?.[APART_LABEL] !== undefined
export const isTestDevice = ({ labels }: Labeled): boolean => labels?.[APART_LABEL] === TEST_SET_DATA

/** The reader detects the format from the content. The extension only tells a test set from test.py or test.yaml. */
const TEST_FILE =
  /^test\.(csv|tsv|txt|jsonl|ndjson|parquet|pq|arrow|arrows|feather|ipc|npy|npz|xlsx|sqlite3?|db)(\.(gz|zst))?$/

const EXTENSION = /\.[^.]+(\.(gz|zst))?$/

export interface TestSetLocation {
  /** In the form that readTable accepts. Undefined if the folder has no test set. */
  readonly path: string | undefined
  /** One line for each entry that looks like a test set but is not used. */
  readonly warnings: readonly string[]
}

/** Only a file of this name is certainly meant as the test set. Sensor readings are stored in SQLite, as on the devices. */
export function getStandardTestName({ collected }: Pick<FileDataset, 'collected'>): string {
  return collected ? 'test.sqlite' : 'test.csv'
}

export function findTestSet(folder: string, dataset: DatasetLocation): TestSetLocation {
  const standard = getStandardTestName(dataset)
  const likeData = `test${EXTENSION.exec(basename(dataset.files ?? dataset.hostPath))?.[0] ?? '.csv'}`
  const names = readdirSync(folder)
    .filter(
      (name) => name === standard || (!dataset.collected && (name === likeData || TEST_FILE.test(name))),
    )
    .sort()
  // DVC and git-annex leave broken links for data that they have not fetched.
  const files = names.filter((name) => existsSync(join(folder, name)))
  const broken = names
    .filter((name) => !files.includes(name))
    .map((name) => `${name}: not used as the test set; it is a broken symbolic link`)
  const { path, warnings } = chooseTestSet(folder, dataset, files, [standard, likeData])
  return { path, warnings: [...broken, ...warnings] }
}

function chooseTestSet(
  folder: string,
  dataset: DatasetLocation,
  files: readonly string[],
  preferred: readonly string[],
): TestSetLocation {
  const name = preferred.find((candidate) => files.includes(candidate)) ?? files[0]
  if (name === undefined) return findInDirectory(join(folder, 'test'), dataset)
  if (files.length > 1 && !preferred.includes(name))
    return {
      path: undefined,
      warnings: [`${files.join(' and ')}: not used, because each could be the test set; keep one`],
    }
  const path = join(folder, name)
  return {
    // Spark and pandas write a partitioned table as a directory named like a file.
    path: statSync(path).isDirectory() ? join(path, dataset.files ?? '') : path,
    warnings: files
      .filter((other) => other !== name)
      .map((other) => `${other}: not used; the test set is ${name}`),
  }
}

function findInDirectory(dir: string, dataset: DatasetLocation): TestSetLocation {
  if (!existsSync(dir) || !statSync(dir).isDirectory()) return { path: undefined, warnings: [] }
  const path = resolveDatasetPath(dir, dataset)
  const { files, hostPath } = dataset
  const cwd = resolveDatasetPath(dir, { hostPath, ...(files !== undefined && { files: '' }) })
  if (files === undefined ? existsSync(path) : globSync(files, { cwd }).length > 0)
    return { path, warnings: [] }
  return {
    path: undefined,
    warnings: [`test/: not used as the test set; it has no ${files ?? basename(hostPath)}`],
  }
}

/** Returns the test device's data, in the form that readTable accepts. Only a table may be a file next to data/. */
export function findTestData(
  folder: string,
  dataset: DatasetLocation,
  usesReaders = true,
): string | undefined {
  const dir = join(folder, 'test')
  const path = resolveDatasetPath(dir, dataset)
  const isTable = usesReaders && !dataset.labels && !dataset.frames
  if (!isTable && dataset.files !== undefined) return existsSync(dir) ? path : undefined
  return !isTable && existsSync(path) ? path : findTestSet(folder, dataset).path
}

/** Returns the path at which a device of the folder has the data set, or should have it. */
export function locateDeviceData(
  folder: string,
  node: Labeled & { name: string },
  dataset: DatasetLocation,
): string {
  if (!isTestDevice(node)) return resolveDatasetPath(join(folder, DATA_DIR, node.name), dataset)
  return findTestData(folder, dataset) ?? resolveDatasetPath(join(folder, 'test'), dataset)
}

/** Puts the test set, and the table of its delayed labels, where the test device's pod expects the data set. */
export function linkTestData(
  disk: string,
  folder: string,
  dataset: DatasetLocation & { labelsFrom?: { table?: DatasetLocation | undefined } | undefined },
  usesReaders: boolean,
): void {
  const { hostPath, files = '', labelsFrom: { table } = {} } = dataset
  const path = findTestData(folder, dataset, usesReaders)
  if (path === undefined) return
  const suffix = files && join('/', files)
  const isWhole = path.endsWith(suffix)
  const name = isWhole ? '' : files.replaceAll('**/', '').replaceAll(/[*?]/g, '0')
  const target = join(disk, hostPath, name)
  if (!existsSync(target)) {
    mkdirSync(dirname(target), { recursive: true })
    if (isWhole) symlinkSync(resolve(path.slice(0, path.length - suffix.length)), target)
    // The reader refuses a link that matches a pattern but leads out of the directory.
    else copyFileSync(path, target)
  }
  if (table) for (const dir of [join(folder, 'test'), folder]) linkDatasets(disk, dir, [table])
}
