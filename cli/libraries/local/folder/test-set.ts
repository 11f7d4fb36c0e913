// Finds a folder's test set: a file `test.<extension>` next to data/, or a directory `test/` laid out like a device's.
import { existsSync, globSync, readdirSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import { resolveDatasetPath } from '../device-data.ts'

type DatasetLocation = Pick<FileDataset, 'hostPath' | 'files' | 'collected'>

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
