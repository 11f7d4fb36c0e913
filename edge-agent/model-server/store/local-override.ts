// Lets a node's owner pin the loaded version (a "hold") or confirm the next version. Overrides are deleted with the
// model's directory. They cannot be set over HTTP, because the server's port may be unauthenticated.
import { join } from 'node:path'

import * as z from 'zod'

import { readRecord, writeRecord } from '#util/files/records.ts'
import { formatVersion } from '#util/files/format-version.ts'

import type { ModelStore } from './store.ts'
import type { OverrideCommand } from './override-commands.ts'
import type { ModelName } from './verify.ts'

const LocalOverride = z.object({
  formatVersion,
  /** When the hold began. While this field is set, no other version is activated. */
  heldSinceUnixMs: z.number().optional(),
  /** The confirmed version's name in the store. */
  confirmed: z.string().optional(),
})
export type LocalOverride = z.infer<typeof LocalOverride>

export class InvalidCommandError extends Error {
  override readonly name = 'InvalidCommandError'
}

export async function readOverride(store: ModelStore, model: ModelName): Promise<LocalOverride> {
  return (await readRecord(getOverridePath(store, model), LocalOverride)) ?? {}
}

/** `path` is the model's `<namespace>/<name>`. Returns a message that describes the resulting state. */
export async function applyOverride(
  store: ModelStore,
  { command, path, nowMs }: { command: OverrideCommand; path: string; nowMs: number },
): Promise<string> {
  const model = await resolveModel(store, path)
  const current = await readOverride(store, model)
  const save = async (next: LocalOverride) =>
    await writeRecord(getOverridePath(store, model), { ...next, formatVersion: undefined })
  switch (command) {
    case 'hold':
      await save({ heldSinceUnixMs: nowMs, ...current })
      return `${path}: holding the loaded version until \`release ${path}\``
    case 'release':
      await save({ confirmed: current.confirmed })
      return `${path}: hold released; new versions can become active`
    case 'confirm': {
      const waiting = await store.findStaged(model)
      if (!waiting) throw new InvalidCommandError(`${path}: no version is awaiting confirmation`)
      await save({ ...current, confirmed: waiting.name })
      return `${path}: version ${waiting.version} confirmed; it becomes active in its window unless the model is held`
    }
  }
}

async function resolveModel(store: ModelStore, path: string): Promise<ModelName> {
  const models = await store.models()
  const model = models.find(({ namespace, name }) => `${namespace}/${name}` === path)
  if (model) return model
  const known = models.map(({ namespace, name }) => `${namespace}/${name}`).join(', ') || 'none'
  throw new InvalidCommandError(
    `no model ${path} on this node; expected <namespace>/<name> of one of: ${known}`,
  )
}

function getOverridePath(store: ModelStore, model: ModelName): string {
  return join(store.folder(model), 'owner.json')
}
