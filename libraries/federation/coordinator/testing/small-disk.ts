// A 16 MiB tmpfs for tests that need a real full disk.
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

import { freeBytes } from '../store/disk-space.ts'

const run = promisify(execFile)

export class SmallDisk {
  /** The mount point. */
  readonly path: string

  private constructor(path: string) {
    this.path = path
  }

  static async mount(): Promise<SmallDisk> {
    if (process.getuid?.() !== 0) throw new Error('this test mounts a small file system: run it as root')
    const path = await mkdtemp(join(tmpdir(), 'tributary-full-'))
    await run('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'tmpfs', path])
    return new SmallDisk(path)
  }

  /** Fills the disk with a ballast file until only `bytes` are free. */
  async fillLeaving(bytes: number): Promise<void> {
    const taken = Buffer.alloc((await this.freeBytes()) - bytes)
    await writeFile(this.#ballast, taken).catch((error: unknown) => {
      if (bytes > 0 || (error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
    })
  }

  /** Removes the ballast file. A process-wide disk reclaimer may already have removed it. */
  async removeBallast(): Promise<void> {
    await rm(this.#ballast, { force: true })
  }

  async freeBytes(): Promise<number> {
    return await freeBytes(this.path)
  }

  async unmount(): Promise<void> {
    await run('umount', [this.path])
    await rm(this.path, { recursive: true, force: true })
  }

  get #ballast(): string {
    return join(this.path, 'of-others')
  }
}
