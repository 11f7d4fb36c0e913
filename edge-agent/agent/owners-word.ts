// Local overrides by a node's owner: hold the loaded version, or confirm the next one. They are stored in the model's
// directory and deleted with it, so no stale hold outlives a model. They cannot be set over HTTP, because the server's
// port may be unauthenticated.
import { join } from 'node:path'

import { z } from 'zod'

import { readRecord, writeRecord } from '#federation/coordinator/store/files.ts'
import { formatVersion } from '#federation/format-version.ts'

import type { ModelStore } from './model-store.ts'
import type { OwnersCommand } from './owners-commands.ts'
import type { ModelName } from './verify.ts'

const OwnersWord = z.object({
  formatVersion,
  /** When the hold began. No version is activated while it is set. */
  heldSinceUnixMs: z.number().optional(),
  /** The confirmed version's name in the store. */
  confirmed: z.string().optional(),
})
export type OwnersWord = z.infer<typeof OwnersWord>

/** The command cannot be applied; the message explains why. */
export class NothingToSay extends Error {
  override readonly name = 'NothingToSay'
}

export async function readOwnersWord(store: ModelStore, model: ModelName): Promise<OwnersWord> {
  return (await readRecord(fileOf(store, model), OwnersWord)) ?? {}
}

/**
 * @param path the model's `<namespace>/<name>`
 * @returns a message that describes the resulting state
 */
export async function giveOwnersWord(
  store: ModelStore,
  { command, path, nowMs }: { command: OwnersCommand; path: string; nowMs: number },
): Promise<string> {
  const model = await modelAt(store, path)
  const word = await readOwnersWord(store, model)
  const say = async (next: OwnersWord) =>
    await writeRecord(fileOf(store, model), { ...next, formatVersion: undefined })
  switch (command) {
    case 'hold':
      await say({ heldSinceUnixMs: nowMs, ...word })
      return `${path}: holding the loaded version until \`release ${path}\``
    case 'release':
      await say({ confirmed: word.confirmed })
      return `${path}: hold released; new versions can become active`
    case 'confirm': {
      const waiting = await store.prepared(model)
      if (!waiting) throw new NothingToSay(`${path}: no version is awaiting confirmation`)
      await say({ ...word, confirmed: waiting.name })
      return `${path}: version ${waiting.version} confirmed; it becomes active in its window unless the model is held`
    }
  }
}

async function modelAt(store: ModelStore, path: string): Promise<ModelName> {
  const models = await store.models()
  const model = models.find(({ namespace, name }) => `${namespace}/${name}` === path)
  if (model) return model
  const known = models.map(({ namespace, name }) => `${namespace}/${name}`).join(', ') || 'none'
  throw new NothingToSay(`no model ${path} on this node; expected <namespace>/<name> of one of: ${known}`)
}

function fileOf(store: ModelStore, model: ModelName): string {
  return join(store.folder(model), 'owner.json')
}
