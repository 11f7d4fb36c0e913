// Saves the nodes' readings into the campaign folder, where the next run finds them.
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { backup, DatabaseSync } from 'node:sqlite'
import { resolveDatasetPath } from '#local/device-data.ts'
import { getErrorMessage } from '#util/errors.ts'
import { SerialQueue } from '#util/serial-queue.ts'

export interface Store {
  /** The directory of the collector. */
  readonly dir: string
  /** That directory's path on a node. */
  readonly hostPath: string
  /** The node's directory in the campaign folder. */
  readonly dataDir: string
  readonly sensors: readonly { readonly name: string }[]
}

/** A crash loses at most this much. */
const INTERVAL_MS = 600_000
/** A copy in several steps would start again whenever the collector writes. */
const ALL_PAGES = 2 ** 30
const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** Saves the readings periodically, on disposal and before exiting on a signal. A failed save keeps the old file. */
export function keepReadings(stores: readonly Store[], print: (line: string) => void): AsyncDisposable {
  const queue = new SerialQueue()
  const saveAll = async (isLast: boolean): Promise<void> => {
    for (const [source, target] of (await Promise.all(stores.map(listFiles))).flat())
      await save(source, target).then(
        (rows) => isLast && print(`Kept ${rows} rows in ${target}`),
        (error: unknown) => print(`error: ${target}: the readings were not kept: ${getErrorMessage(error)}`),
      )
  }
  const timer = setInterval(() => {
    queue.run(() => saveAll(false)).catch((error: unknown) => print(`error: ${getErrorMessage(error)}`))
  }, INTERVAL_MS)
  let last: Promise<void> | undefined
  const saveLast = (): Promise<void> => {
    clearInterval(timer)
    return (last ??= queue.run(() => saveAll(true)).finally(stopListening))
  }
  let isEnding = false
  const onSignal = (name: NodeJS.Signals): void => {
    // On the first signal, the run's own listener is still registered. It stops the run, which saves the readings.
    if (process.listenerCount(name) > 1 || isEnding) return
    isEnding = true
    print('The run ends as soon as the readings are saved.')
    void saveLast()
      .catch((error: unknown) => print(`error: the readings were not kept: ${getErrorMessage(error)}`))
      .finally(() => process.kill(process.pid, name))
  }
  const stopListening = (): void => {
    for (const name of SIGNALS) process.off(name, onSignal)
  }
  // Prepend, because `onSignal` must count the listeners before the run's `once` listener removes itself.
  for (const name of SIGNALS) process.prependListener(name, onSignal)
  return { [Symbol.asyncDispose]: saveLast }
}

async function listFiles({ dir, hostPath, dataDir, sensors }: Store): Promise<[string, string][]> {
  return (await readdir(dir))
    .filter((file) => file.endsWith('.sqlite') && sensors.some(({ name }) => file.startsWith(`${name}.`)))
    .map((file) => [join(dir, file), resolveDatasetPath(dataDir, { hostPath: join(hostPath, file) })])
}

async function save(source: string, target: string): Promise<number> {
  const temporary = `${target}.${process.pid}.tmp`
  await mkdir(dirname(target), { recursive: true })
  try {
    using database = new DatabaseSync(source, { timeout: 5000 })
    const rows = Number(database.prepare('SELECT count(*) AS rows FROM readings').get()?.['rows'])
    await backup(database, temporary, { rate: ALL_PAGES })
    // The journal of the earlier file would corrupt the new one.
    for (const suffix of ['-wal', '-shm']) await rm(target + suffix, { force: true })
    await rename(temporary, target)
    return rows
  } finally {
    await rm(temporary, { force: true })
  }
}
