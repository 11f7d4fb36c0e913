// Keeps a file on the node for as long as its pod runs.
import { access, chmod, rm, writeFile } from 'node:fs/promises'
import { writeDurably } from '#util/files/durable.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'

/** How often to check that the file still exists. A terminating pod may remove the file that its successor wrote. */
const CHECK_MS = 1000
/** The file must be readable by training pods, which run as another user. */
const READABLE_BY_ALL = 0o644

/** Writes the file atomically, and again whenever it disappears. Removes it when the signal aborts. */
export async function keepFile(file: string, content: string, signal: AbortSignal): Promise<void> {
  const partial = `${file}.partial`
  const write = async (): Promise<void> => {
    // The mode is set first, because the file may be removed as soon as it appears.
    await writeFile(partial, '')
    await chmod(partial, READABLE_BY_ALL)
    await writeDurably(file, content, partial)
  }
  try {
    await write()
    while (!signal.aborted) {
      await access(file).catch(write)
      await sleepUnlessAborted(CHECK_MS, signal)
    }
  } finally {
    // The partial file may be the successor's, and the next write replaces it anyway.
    await rm(file, { force: true })
  }
}
