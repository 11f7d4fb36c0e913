// Child process tasks for tests: one that succeeds and one for each failure mode.
import { writeFileSync } from 'node:fs'
import { ownRole } from '../role.ts'
import { serveParent } from '../serve-parent.ts'

export type TestWork =
  | { readonly kind: 'double'; readonly values: Float32Array }
  /** Writes its PID to `file` before hanging. */
  | { readonly kind: 'hang'; readonly file?: string }
  | { readonly kind: 'refuse' | 'crash' | 'be killed' | 'grow heap' }
  | { readonly kind: 'take'; readonly bytes: number }

async function perform(work: unknown): Promise<unknown> {
  const task = work as TestWork
  switch (task.kind) {
    case 'double':
      return Promise.resolve(task.values.map((value) => 2 * value))
    case 'refuse':
      throw new RangeError('this cannot be done')
    case 'take':
      return Promise.resolve(Buffer.alloc(task.bytes, 1).length)
    case 'crash':
      return process.abort()
    case 'be killed':
      process.kill(process.pid, 'SIGKILL')
      return new Promise(() => undefined)
    case 'grow heap':
      for (const held: number[][] = []; ;) held.push(new Array<number>(1_000_000).fill(0.5))
    case 'hang':
      if (task.file !== undefined) writeFileSync(task.file, String(process.pid))
      for (;;);
  }
}

if (ownRole() === 'test') await serveParent(perform)
