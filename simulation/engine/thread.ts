// A worker thread that uses the training pod's code to run jobs for any device, one job at a time. Importing this file
// has no effect unless the thread has the `devices` role.
import { parentPort, workerData } from 'node:worker_threads'
import { serveJobs } from '#edge-agent/trainer/thread/worker.ts'
import { OnnxTrainer } from '#edge-agent/trainer/onnx/onnx-trainer.ts'
import { toDeviceTable, type DeviceData } from '../fleet/tables.ts'

export interface DevicesThreadSettings {
  readonly role: 'devices'
  readonly data: ReadonlyMap<string, DeviceData>
  /** URL of the entry module for data-parallel shard threads. */
  readonly shardEntry?: string | undefined
}

const settings = workerData as Partial<DevicesThreadSettings> | null
if (parentPort && settings?.role === 'devices') {
  const { data, shardEntry } = settings as DevicesThreadSettings
  const readData = (device = ''): Promise<ReturnType<typeof toDeviceTable>> =>
    new Promise((resolve) => {
      const deviceData = data.get(device)
      if (!deviceData) throw new Error(`unknown device ${device}`)
      resolve(toDeviceTable(deviceData))
    })
  serveJobs(parentPort, new OnnxTrainer({ shardEntry, readData }))
}
