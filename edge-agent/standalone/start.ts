// `tributary serve`: the agent's server, with a follower of an export or a file in place of the fetcher.
import { type KeyObject, createPublicKey } from 'node:crypto'

import { keyId } from '#federation/artifact/dsse.ts'

import { findInstalledManifest } from '../model-server/install/install-version.ts'
import type { ServerContext } from '../model-server/install/shadow-models.ts'
import { type ServerOptions, withServer } from '../model-server/lifecycle.ts'
import { modelKey } from '../model-server/store/verify.ts'
import { followExport, openExport } from './export-source.ts'
import { Follower } from './follower.ts'
import { PointerGuard } from './pointer-guard.ts'
import type { Environment, Settings } from './settings.ts'
import { openSignedFile } from './signed-file.ts'
import type { Source } from './source.ts'
import { claimStateFolder } from './state-folder.ts'
import { Status } from './status.ts'
import { UnsignedFile, ensureLocalKey } from './unsigned-file.ts'

export const DRAIN_MS = 5_000

export interface Host extends Pick<
  ServerOptions,
  'threadEntry' | 'softwareVersion' | 'onListening' | 'log' | 'signal'
> {
  readonly environment: Environment
  readonly now: () => number
  /** Uniform in [0, 1). */
  readonly random: () => number
}

interface PreparedSource {
  /** The keys that the server trusts. */
  readonly keys: readonly KeyObject[]
  readonly open: (context: ServerContext) => Promise<Source> | Source
}

/** Rejects when the signal aborts, or if the settings, the port or the state directory are unusable. */
export async function runStandalone(settings: Settings, host: Host): Promise<never> {
  const { model, stateFolder } = settings
  const { log } = host
  const lock = await claimStateFolder(settings, host)
  try {
    const { keys, open } = await prepareSource(settings, host)
    const status = new Status(log)
    const onListening = (port: number): void => {
      const address = { host: settings.host, port }
      const trust = { model: modelKey(model), keys: settings.keys.map(keyId) }
      log.info({ ...address, source: settings.source, ...trust, stateFolder }, 'listening')
      host.onListening?.(port)
    }
    const server = { keys, required: model, registry: status.registry, drainMs: DRAIN_MS, onListening }
    return await withServer({ ...settings, ...host, ...server }, async (context) => {
      if (settings.offers) {
        // Imported late, so that a device without offers does not load an MQTT client.
        const { offerModel } = await import('./offer-model.ts')
        offerModel(settings.offers, context, { ...host, registry: status.registry })
      }
      return await new Follower(context, { ...settings, ...host, status, source: await open(context) }).run()
    })
  } finally {
    lock?.release()
  }
}

async function prepareSource(settings: Settings, host: Host): Promise<PreparedSource> {
  const { source: file, model, keys, stateFolder } = settings
  const { log, now, threadEntry: entry } = host
  switch (settings.kind) {
    case 'export': {
      const exported = openExport(settings, host)
      const open = async (context: ServerContext): Promise<Source> => {
        const installed = await findInstalledManifest(context, model)
        const guard = await PointerGuard.open({ stateFolder, model, keys, installed, log })
        return followExport(exported, guard, keys)
      }
      return { keys, open }
    }
    case 'signed file':
      return { keys, open: () => openSignedFile({ ...settings, file }) }
    case 'unsigned file': {
      log.warn({ file }, 'the model is not verified: whoever can write the file decides what is served')
      const privateKey = await ensureLocalKey(stateFolder)
      const open = (context: ServerContext) =>
        new UnsignedFile(context, { file, model, privateKey, entry, now })
      return { keys: [createPublicKey(privateKey)], open }
    }
  }
}
