// Runs the volume's scripts in a child process instead of a pod.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import type { RemoteProcess } from '#operator/kube/exec.ts'
import { type BackupDescription, packArchive } from '../archive.ts'
import type { Volume, VolumeSnapshot } from '../volume.ts'

export const DESCRIPTION: BackupDescription = {
  formatVersion: 1,
  release: '0.5.0',
  createdAt: '2027-01-01T00:00:00Z',
}
export const NO_OBJECTS = { 'secrets.json': '', 'objects.json': '' }

/** `exits` resolve when the scripts have ended. */
export function createLocalVolume(root: string): Volume & { exits: Promise<unknown>[] } {
  const exits: Promise<unknown>[] = []
  const startNode = (args: string[]): Promise<RemoteProcess> => {
    const child = spawn(process.execPath, args)
    const exited = once(child, 'exit')
    const errors = text(child.stderr)
    exits.push(exited)
    child.stdin.on('error', () => undefined)
    async function* read(): AsyncGenerator<Buffer> {
      yield* child.stdout
      if ((await exited)[0] !== 0) throw new Error(await errors)
    }
    return Promise.resolve({
      output: read(),
      write: (bytes) => new Promise((resolve) => void child.stdin.write(bytes, () => resolve())),
      [Symbol.dispose]: () => {
        child.stdin.destroy()
        child.stdout.destroy()
      },
    })
  }
  return { root, startNode, exits }
}

export async function saveSnapshot(snapshot: VolumeSnapshot, file: string): Promise<void> {
  await pipeline(packArchive(DESCRIPTION, NO_OBJECTS, snapshot), createWriteStream(file))
  await snapshot.finish()
}
