// Gives one process, and one model, the use of a state directory.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'

import type { Logger } from 'pino'

import { getErrorMessage } from '#util/errors.ts'
import { removeTemporaryFiles } from '#util/files/records.ts'

import { ModelStore } from '../model-server/store/store.ts'
import { type ModelName, modelKey } from '../model-server/store/verify.ts'
import { SettingsError } from '../settings-error.ts'
import { DirectoryLock } from '../state-dir/lock.ts'

/** Returns undefined if the directory is not writable but holds the model, which can then still be served. */
export async function claimStateFolder(
  { stateFolder, model }: { stateFolder: string; model: ModelName },
  { now, log }: { now: () => number; log: Logger },
): Promise<DirectoryLock | undefined> {
  const describe = (problem: string): string => `--state-folder ${stateFolder}: ${problem}`
  const stored = await new ModelStore(join(stateFolder, 'models')).models().catch(() => [])
  // The installer deletes every model that is not desired.
  const other = stored.find((each) => modelKey(each) !== modelKey(model))
  if (other) {
    const remedy = `use another directory for ${modelKey(model)}, or empty this one`
    throw new SettingsError(describe(`it holds the model ${modelKey(other)}; ${remedy}`))
  }
  let lock: DirectoryLock | undefined
  try {
    await mkdir(stateFolder, { recursive: true })
    lock = DirectoryLock.tryAcquire(stateFolder, now)
  } catch (error) {
    const detail = getErrorMessage(error)
    if (stored.length === 0)
      throw new Error(describe(`expected a writable directory: ${detail}`), { cause: error })
    log.error({ stateFolder, detail }, 'cannot lock the state directory; serving the stored version')
    return undefined
  }
  if (!lock) throw new Error(describe('another process is using it; stop that one, or use another directory'))
  await removeTemporaryFiles(stateFolder).catch((error: unknown) =>
    log.warn({ detail: getErrorMessage(error) }, 'failed to remove temporary files'),
  )
  return lock
}
