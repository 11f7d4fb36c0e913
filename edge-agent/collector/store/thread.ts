// Worker thread that writes rows, because SQLite is synchronous and a commit can block for a second. Importing this
// file has no effect outside a worker with the `readings` role.
import { parentPort, workerData } from 'node:worker_threads'

import { serveRequests } from '#util/worker-requests.ts'
import type { Batch, BatchReply, StoreThreadSettings } from './messages.ts'
import { Writer } from './writer.ts'

const settings = workerData as Partial<StoreThreadSettings> | null
if (parentPort && settings?.role === 'readings') {
  const writers = (settings.databases ?? []).map((database) => new Writer(database))
  serveRequests(parentPort, {
    handle: ({ changes, nowMs }: Batch): BatchReply => ({
      kind: 'written',
      results: changes.map((change, i) => change && writers[i]?.write(change.rows, nowMs, change.state)),
    }),
  })
}
