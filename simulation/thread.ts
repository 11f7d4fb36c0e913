// A thread that trains for all devices, one after the other, with the code of an edge node. Importing this file does nothing but in a
// thread that was started for it.
import { parentPort, workerData } from 'node:worker_threads'
import { serveJobs } from '#edge-agent/train/thread.ts'
import { Workbench } from '#edge-agent/train/workbench.ts'
import { tableOf, type DeviceData } from './tables.ts'

export interface DevicesThreadSettings {
  readonly role: 'devices'
  readonly data: ReadonlyMap<string, DeviceData>
  /** URL that the threads of a training which is divided among several start from. */
  readonly shardEntry?: string | undefined
}

const settings = workerData as Partial<DevicesThreadSettings> | null
if (parentPort && settings?.role === 'devices') {
  const { data, shardEntry } = settings as DevicesThreadSettings
  const readData = (device = ''): Promise<ReturnType<typeof tableOf>> =>
    new Promise((resolve) => {
      const own = data.get(device)
      if (!own) throw new Error(`there is no device ${device}`)
      resolve(tableOf(own))
    })
  serveJobs(parentPort, new Workbench({ shardEntry, readData }))
}
