// Worker thread that writes rows, because SQLite is synchronous and a commit can block for a second. Importing this
// file has no effect outside a worker with the `readings` role.
import { parentPort, workerData } from 'node:worker_threads'

import type { Batch, StoreThreadSettings } from './messages.ts'
import { Writer } from './writer.ts'

const settings = workerData as Partial<StoreThreadSettings> | null
if (parentPort && settings?.role === 'readings') {
  const port = parentPort
  const writers = (settings.databases ?? []).map((database) => new Writer(database))
  port.on('message', ({ changes, nowMs }: Batch) => {
    port.postMessage(
      changes.map((change, index) => change && writers[index]?.write(change.rows, nowMs, change.state)),
    )
  })
}
