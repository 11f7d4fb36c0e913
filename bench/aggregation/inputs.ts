// Generates pseudo-random updates, in memory or as files. The same index always gives the same values.
import { link, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

export function updateValues(index: number, length: number): Float32Array {
  const values = new Float32Array(length)
  let state = index * 7919 + 1
  for (let i = 0; i < length; i++) {
    state = (Math.imul(state, 1664525) + 1013904223) | 0
    values[i] = state / 2 ** 31
  }
  return values
}

export function updatePath(dir: string, index: number): string {
  return join(dir, `${index}.f32`)
}

/** Writes only `distinct` files, to save disk space. The remaining updates are hard links to those files. */
export async function spoolUpdates(
  dir: string,
  size: { readonly updates: number; readonly values: number; readonly distinct: number },
): Promise<void> {
  await mkdir(dir, { recursive: true })
  for (let k = 0; k < size.updates; k++) {
    if (k < size.distinct) {
      await writeFile(updatePath(dir, k), new Uint8Array(updateValues(k, size.values).buffer))
    } else await link(updatePath(dir, k % size.distinct), updatePath(dir, k))
  }
}
