/* Places the values that outlive their stage in one buffer. Values whose lifetimes do not overlap share memory. */
import type { Stage } from './stages.ts'

/** A cache line. */
const ALIGNMENT = 64

interface Block {
  name: string
  bytes: number
  /** The stage that writes the value, and the last stage that reads it. */
  first: number
  last: number
}

/** @param sizes the size in bytes of each value to place */
export function planWorkspace(
  stages: readonly Stage[],
  sizes: ReadonlyMap<string, number>,
): { offsets: Map<string, number>; bytes: number } {
  const indexBy = (key: 'inputs' | 'outputs'): Map<string, number> =>
    new Map(stages.flatMap((stage, index) => stage[key].map((name) => [name, index] as const)))
  const written = indexBy('outputs')
  const lastRead = indexBy('inputs')
  const blocks = [...sizes].map(([name, bytes]): Block => ({
    name,
    bytes: Math.ceil(bytes / ALIGNMENT) * ALIGNMENT,
    first: written.get(name) ?? 0,
    last: lastRead.get(name) ?? 0,
  }))
  const placed: (Block & { offset: number })[] = []
  for (const block of blocks.toSorted((a, b) => b.bytes - a.bytes)) {
    const alive = placed.filter(({ first, last }) => first <= block.last && block.first <= last)
    let offset = 0
    for (const other of alive.toSorted((a, b) => a.offset - b.offset)) {
      if (other.offset >= offset + block.bytes) break
      offset = Math.max(offset, other.offset + other.bytes)
    }
    placed.push({ ...block, offset })
  }
  return {
    offsets: new Map(placed.map(({ name, offset }) => [name, offset])),
    bytes: placed.reduce((end, { offset, bytes }) => Math.max(end, offset + bytes), 0),
  }
}
