// The files and the handover socket through which an agent of release 0.5.0 passes state to its successor.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Handover from '#edge-agent/model-server/handover/protocol.ts'
import type * as Readiness from '#edge-agent/model-server/install/readiness.ts'
import type * as Times from '#edge-agent/model-server/store/creation-times.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import { type Formats, ignore, type Load, MANIFEST, MODEL, STRICT_LOG } from '../format.ts'
import { installVersion, VERSION } from './agent.ts'
import { openDrift, openStore } from './earlier.ts'

const EARLIER_VERSION = { ...VERSION, version: 1 }
const NAMESAKES = ['city', 'town'].map((namespace, index) => ({
  ...MODEL,
  namespace,
  createdUnixMs: 2000 - index,
}))
const PERIOD_SECONDS = 3600

/** Starts an agent. The returned function makes it serve a version, or none, and tells whether it is then ready. */
async function startAgent(load: Load, folder: string) {
  const { PodReadiness } = await load<typeof Readiness>('edge-agent/model-server/install/readiness.ts')
  let loaded: object[] = []
  const catalog = { all: () => loaded, serving: () => loaded[0] }
  const store = await openStore(load, join(folder, 'models'))
  // Ignore the error that an agent logs while it is not ready.
  const readiness = new PodReadiness({
    store,
    catalog,
    log: { ...(STRICT_LOG as object), error: ignore },
  } as never)
  return async (manifest?: ModelVersionManifest): Promise<boolean> => {
    loaded = manifest ? [{ manifest, thread: { alive: true } }] : []
    await readiness.update()
    return readiness.isReady
  }
}

const loadTimes = async (load: Load) =>
  await load<typeof Times>('edge-agent/model-server/store/creation-times.ts')

async function describeHandover(load: Load): Promise<object> {
  const protocol = await load<typeof Handover>('edge-agent/model-server/handover/protocol.ts')
  // The number of the network namespace differs between machines.
  const address = protocol.describeAddress({ host: '0.0.0.0', port: 8080 }).replace(/\[\d+\]/, '[1]')
  return { socket: protocol.getHandoverPath('state'), messages: protocol.MESSAGES, address }
}

function predict(drift: Awaited<ReturnType<typeof openDrift>>, classes: number): void {
  const values = Array.from({ length: 1000 }, (_, index) => index % classes)
  drift.add({ manifest: MANIFEST, predictions: [{ name: 'y', kind: 'class', values }] } as never)
}

export const AGENT_RESTART_FORMATS: Formats = {
  'unserved.json': {
    write: async (load, folder) => {
      await installVersion(load, folder)
      const serve = await startAgent(load, folder)
      for (const version of [VERSION, EARLIER_VERSION]) await serve(version)
    },
    // A new agent is normally ready only once it serves the current version. The file records that the previous agent
    // only served an earlier version, so serving that one is enough.
    read: async (load, folder) => {
      const serve = await startAgent(load, folder)
      return { isReadyWithNone: await serve(), isReadyWithEarlier: await serve(EARLIER_VERSION) }
    },
  },
  'created.json': {
    write: async (load, folder) => {
      for (const { namespace } of NAMESAKES) await installVersion(load, folder, { ...VERSION, namespace })
      await (
        await loadTimes(load)
      ).saveCreationTimes(await openStore(load, join(folder, 'models')), NAMESAKES)
    },
    read: async (load, folder) => {
      const models = await (
        await loadTimes(load)
      ).listDatedModels(await openStore(load, join(folder, 'models')))
      return Object.fromEntries(models.map((model) => [model.namespace, model]))
    },
  },
  'answer-drift.json with a period': {
    write: async (load, folder) => {
      let periods = 0
      const drift = await openDrift(load, folder, () => periods * PERIOD_SECONDS * 1000)
      drift.setPeriod(MODEL, PERIOD_SECONDS)
      for (; periods < 3; periods++) predict(drift, 2 + periods)
      await drift.save([MODEL])
    },
    // The agent discards the stored prediction counts unless their drift period equals the one that the hub sends.
    read: async (load, folder) => {
      const drift = await openDrift(load, folder)
      await drift.load()
      drift.setPeriod(MODEL, PERIOD_SECONDS)
      return drift.getIndex(MANIFEST)
    },
  },
  'handover-v1.sock': {
    write: async (load, folder) =>
      await writeFile(join(folder, 'protocol.json'), JSON.stringify(await describeHandover(load))),
    // No file is stored, but the socket's name and messages must not change, because old and new agents talk over it.
    read: describeHandover,
  },
}
