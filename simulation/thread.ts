// Worker thread that runs the jobs of any device, one at a time, with the training pod's code. Importing this file has
// no effect unless the thread has the `devices` role.
import { parentPort, workerData } from 'node:worker_threads'
import { serveJobs } from '#edge-agent/train/thread.ts'
import { Workbench } from '#edge-agent/train/workbench.ts'
import { tableOf, type DeviceData } from './tables.ts'

export interface DevicesThreadSettings {
  readonly role: 'devices'
  readonly data: ReadonlyMap<string, DeviceData>
  /** URL of the entry module for data-parallel shard threads. */
  readonly shardEntry?: string | undefined
}

const settings = workerData as Partial<DevicesThreadSettings> | null
if (parentPort && settings?.role === 'devices') {
  const { data, shardEntry } = settings as DevicesThreadSettings
  const readData = (device = ''): Promise<ReturnType<typeof tableOf>> =>
    new Promise((resolve) => {
      const own = data.get(device)
      if (!own) throw new Error(`unknown device ${device}`)
      resolve(tableOf(own))
    })
  serveJobs(parentPort, new Workbench({ shardEntry, readData }))
}
