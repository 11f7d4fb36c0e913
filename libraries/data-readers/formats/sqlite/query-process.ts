// Runs a query in a child process. A view can run forever, Node.js cannot interrupt SQLite, and a busy thread would
// prevent exit. The child exits as soon as its parent process or thread exits.
import { spawn } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'
import { deserialize } from 'node:v8'

import { UnreadableError } from '../../table/errors.ts'
import { fromStream, readFully } from '../common/byte-source.ts'

interface Query {
  /** A file URL. */
  readonly location: string
  readonly sql: string
  readonly timeoutMs: number
  readonly batchRows: number
}

/** An empty batch ends the stream. An error carries only SQLite's code and the code's description. */
interface Batch {
  readonly rows: unknown[][]
  readonly error?: { readonly errcode: number | undefined; readonly errstr: string | undefined }
}

export async function* queryInProcess(query: Query): AsyncGenerator<readonly unknown[][]> {
  const child = spawn(process.execPath, ['--eval', `(${serveQuery.toString()})()`], {
    // Send rows on descriptor 3. A Worker makes stdout non-blocking, so a full stdout pipe would truncate a batch.
    stdio: ['pipe', 'ignore', 'ignore', 'pipe'],
  })
  const [input, , , batches] = child.stdio as [Writable, null, null, Readable, undefined]
  // Every failure also closes the output, which `receive` reports.
  for (const emitter of [child, input]) emitter.on('error', () => undefined)
  await using output = fromStream(batches, Infinity)
  const receive = async (bytes: number): Promise<Buffer> => {
    const buffer = Buffer.allocUnsafe(bytes)
    if (await readFully(output, buffer)) return buffer
    throw new UnreadableError(
      'the process that reads its view exited unexpectedly; check the memory limit, or copy the view to a table',
    )
  }
  try {
    input.write(`${JSON.stringify(query)}\n`)
    for (;;) {
      const { rows, error } = deserialize(await receive((await receive(4)).readUInt32LE())) as Batch
      if (error) throw Object.assign(new Error('the query failed'), error)
      if (rows.length === 0) return
      yield rows
    }
  } finally {
    child.kill('SIGKILL')
  }
}

/** This function's source text is the child's whole program, so it must not use anything else in this file. */
function serveQuery(): void {
  const { readSync, writeFileSync } = process.getBuiltinModule('node:fs')
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite')
  const { serialize } = process.getBuiltinModule('node:v8')
  const { Worker } = process.getBuiltinModule('node:worker_threads')
  const send = (batch: Batch): void => {
    const length = Buffer.alloc(4)
    const bytes = serialize(batch)
    length.writeUInt32LE(bytes.length)
    writeFileSync(3, Buffer.concat([length, bytes]))
  }
  let input = Buffer.alloc(0)
  while (!input.includes('\n')) {
    const chunk = Buffer.alloc(2 ** 16)
    const count = readSync(0, chunk)
    if (count === 0) return
    input = Buffer.concat([input, chunk.subarray(0, count)])
  }
  const { location, sql, timeoutMs, batchRows } = JSON.parse(input.toString()) as Query
  // This read returns only when the parent closes its end of the pipe.
  const watchdog = `try { process.getBuiltinModule('node:fs').readSync(0, Buffer.alloc(1)) } finally { process.kill(process.pid, 'SIGKILL') }`
  new Worker(watchdog, { eval: true }).once('online', () => {
    try {
      const statement = new DatabaseSync(new URL(location), { readOnly: true, timeout: timeoutMs }).prepare(
        sql,
      )
      statement.setReturnArrays(true)
      statement.setReadBigInts(true)
      const rows: unknown[][] = []
      for (const row of statement.iterate() as Iterable<unknown>)
        if (rows.push(row as unknown[]) === batchRows) send({ rows: rows.splice(0) })
      if (rows.length > 0) send({ rows })
      send({ rows: [] })
    } catch (error) {
      const { errcode, errstr } = error as NonNullable<Batch['error']>
      send({ rows: [], error: { errcode, errstr } })
    }
  })
}
