// What the owner of a node says of a model there: to keep the version that is loaded, or that the next one may take over. It lies in
// the model's folder and goes with it, so that nothing is held that nobody remembers. The agent's port may have no authentication, so
// it takes no such word.
import { join } from 'node:path'

import { z } from 'zod'

import { readRecord, writeRecord } from '#federation/coordinator/store/files.ts'
import { formatVersion } from '#federation/format-version.ts'

import type { ModelStore } from './model-store.ts'
import type { OwnersCommand } from './owners-commands.ts'
import type { ModelName } from './verify.ts'

const OwnersWord = z.object({
  formatVersion,
  /** Since when nothing may take over. */
  heldSinceUnixMs: z.number().optional(),
  /** The version that may, by its name in the store. */
  confirmed: z.string().optional(),
})
export type OwnersWord = z.infer<typeof OwnersWord>

/** A command that cannot be carried out; the message says what can. */
export class NothingToSay extends Error {
  override readonly name = 'NothingToSay'
}

export async function readOwnersWord(store: ModelStore, model: ModelName): Promise<OwnersWord> {
  return (await readRecord(fileOf(store, model), OwnersWord)) ?? {}
}

/**
 * @param path `<namespace>/<name>` of the model
 * @returns what holds from now on, as a sentence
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
      return `${path}: the version that is loaded stays until \`release ${path}\``
    case 'release':
      await say({ confirmed: word.confirmed })
      return `${path}: further versions may take over`
    case 'confirm': {
      const waiting = await store.prepared(model)
      if (!waiting) throw new NothingToSay(`${path}: no version waits for a confirmation`)
      await say({ ...word, confirmed: waiting.name })
      return `${path}: version ${waiting.version} may take over, in its window and unless it is held`
    }
  }
}

async function modelAt(store: ModelStore, path: string): Promise<ModelName> {
  const models = await store.models()
  const model = models.find(({ namespace, name }) => `${namespace}/${name}` === path)
  if (model) return model
  const known = models.map(({ namespace, name }) => `${namespace}/${name}`).join(', ') || 'none'
  throw new NothingToSay(`${path} is no model of this node; expected <namespace>/<name> of one of: ${known}`)
}

function fileOf(store: ModelStore, model: ModelName): string {
  return join(store.folder(model), 'owner.json')
}
