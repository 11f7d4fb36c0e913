// The commands `hold`, `release` and `confirm`.
import { join } from 'node:path'

import { getErrorMessage } from '#util/errors.ts'

import type { Actions } from '../commands.ts'
import { applyOverride } from '../model-server/store/local-override.ts'
import { ModelStore } from '../model-server/store/store.ts'
import type { Dependencies } from './context.ts'

export async function runOverrideCommand(
  [command, path, { stateFolder }]: Parameters<Actions['override']>,
  { now }: Dependencies,
): Promise<void> {
  try {
    const store = new ModelStore(join(stateFolder, 'models'))
    process.stdout.write(`${await applyOverride(store, { command, path, nowMs: now() })}\n`)
  } catch (error) {
    process.stderr.write(`${getErrorMessage(error)}\n`)
    process.exitCode = 1
  }
}
