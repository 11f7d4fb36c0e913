// The CLI's side of volume-script.ts.
import { buffer } from 'node:stream/consumers'
import { MAX_CHUNK_BYTES } from '#federation/wire/protocol.ts'
import type { RemoteProcess } from '#operator/kube/exec.ts'
import { buildScript, createReader, receiveVolume, sendSnapshot, type VolumeEntry } from './volume-script.ts'

const SNAPSHOT_TIMEOUT_MS = 5 * 60_000

export interface Volume {
  readonly root: string
  /** Starts Node.js where `root` is mounted. */
  startNode(args: string[]): Promise<RemoteProcess>
}

export interface VolumeContent {
  readonly entries: readonly VolumeEntry[]
  /** The bytes of all files, in the order of the entries. */
  readonly bytes: AsyncIterable<Buffer>
}

export interface VolumeSnapshot extends Disposable {
  readonly entries: readonly VolumeEntry[]
  /** Call for each file, in the order of the entries. */
  read(size: number): AsyncIterable<Buffer>
  /** Resolves when the volume is free of the snapshot. */
  finish(): Promise<void>
}

export async function takeSnapshot(volume: Volume): Promise<VolumeSnapshot> {
  const options = { root: volume.root, maxRecycledBytes: MAX_CHUNK_BYTES, timeoutMs: SNAPSHOT_TIMEOUT_MS }
  using onFailure = new DisposableStack()
  const { remote, script } = await start(volume, buildScript(sendSnapshot, options))
  await onFailure.use(remote).write(script)
  const reader = createReader(remote.output)
  const entries = JSON.parse(await reader.readLine()) as VolumeEntry[]
  onFailure.move()
  return {
    entries,
    read: (size) => reader.read(size),
    finish: () => confirm(remote),
    [Symbol.dispose]: () => remote[Symbol.dispose](),
  }
}

/** The hub must be stopped. */
export async function replaceVolume(volume: Volume, { entries, bytes }: VolumeContent): Promise<void> {
  const started = await start(volume, buildScript(receiveVolume, { root: volume.root }))
  using remote = started.remote
  await remote.write(started.script)
  await remote.write(Buffer.from(`${JSON.stringify(entries)}\n`))
  for await (const chunk of bytes) await remote.write(chunk)
  await confirm(remote)
}

/** The script comes through the standard input, because arguments are part of a URL, whose length proxies limit. */
async function start(volume: Volume, source: string): Promise<{ remote: RemoteProcess; script: Buffer }> {
  const script = Buffer.from(source)
  const loader = `process.stdin.on('readable', function load() {
    const script = this.read(${script.length})
    if (script) { this.off('readable', load); setImmediate(eval, String(script)) }
  })`
  return { remote: await volume.startNode(['--eval', loader]), script }
}

async function confirm(remote: RemoteProcess): Promise<void> {
  await remote.write(Buffer.from('\n'))
  await buffer(remote.output)
}
