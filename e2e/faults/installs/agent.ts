// Creates an agent's installer without an HTTP server. A directory of blobs stands in for the hub.
import { copyFile, mkdir } from 'node:fs/promises'
import { join } from 'node:path'

import { pino } from 'pino'

import { Catalog } from '#edge-agent/model-server/install/catalog.ts'
import { CrashLoopGuard } from '#edge-agent/model-server/install/crash-loop-guard.ts'
import type { InstallerContext } from '#edge-agent/model-server/install/install-version.ts'
import type { ModelLoader } from '#edge-agent/model-server/runtime/loader.ts'
import { ModelStore } from '#edge-agent/model-server/store/store.ts'
import { ModelThread } from '#edge-agent/model-server/runtime/model-thread.ts'
import { ShadowTrials } from '#edge-agent/model-server/install/shadow-trials.ts'
import { KEYS } from '#edge-agent/testing/published-models.ts'
import { digestHex } from '#util/digest.ts'

const ENTRY = new URL('../../../edge-agent/model-server/runtime/worker.ts', import.meta.url)

export interface AgentDirs {
  readonly state: string
  /** Stands in for the hub: files named by digest. */
  readonly blobs: string
}

export function createInstallerContext(
  { state, blobs }: AgentDirs,
  keys = [KEYS.publicKey],
  load: ModelLoader['load'] = async (bytes) => await ModelThread.load(ENTRY, bytes),
): InstallerContext {
  const store = new ModelStore(join(state, 'models'))
  const catalog = new Catalog()
  const downloadFolder = join(state, 'downloads')
  const circumstances = 'a pod'
  return {
    store,
    catalog,
    crashGuard: new CrashLoopGuard({ store, circumstances }),
    trials: new ShadowTrials({ store, circumstances, counts: catalog.counts }),
    keys,
    downloadFolder,
    download: async ({ digest }) => {
      await mkdir(downloadFolder, { recursive: true })
      const path = join(downloadFolder, digestHex(digest))
      await copyFile(join(blobs, digestHex(digest)), path)
      return path
    },
    loader: {
      runGuarded: async (_digest, work) => await work(),
      smokeTest: async () => await Promise.resolve(),
      rebuild: async () => await Promise.resolve(),
      load,
    },
    log: pino({ level: 'silent' }),
  }
}
