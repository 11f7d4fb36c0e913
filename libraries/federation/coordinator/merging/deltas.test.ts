import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { ModelCompiler } from '../compiler.ts'
import { BlobStore } from '../store/blobs.ts'
import { withDeltas } from './deltas.ts'

let directory: string
let blobs: BlobStore
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-deltas-'))
  blobs = new BlobStore(join(directory, 'store'))
  await blobs.open()
})
afterEach(async () => rm(directory, { recursive: true }))

it.each([
  { bytes: 15, offered: 1 },
  { bytes: 16, offered: 0 },
])(
  'offers a delta only if it is smaller than the 16 bytes of parameters (offered: $offered, size: $bytes)',
  async (testCase) => {
    const path = join(directory, 'made')
    const compiler = {
      delta: async () => {
        await writeFile(path, Buffer.alloc(testCase.bytes))
        return { path, byteLength: testCase.bytes }
      },
    } as Partial<ModelCompiler> as ModelCompiler
    const base = await blobs.put(Buffer.alloc(16, 1))
    const merged = { parameters: await blobs.put(Buffer.alloc(16, 2)), state: {} }
    const origin = { seed: 1, attempt: { round: 1, base, state: {} }, earlier: [] }
    const context = { blobs, compiler, tensors: [], signal: new AbortController().signal }
    const { deltas } = await withDeltas(merged, 'Delta', origin, context)
    expect(deltas).toHaveLength(testCase.offered)
    blobs.sweep(() => new Set(deltas.map(({ blob }) => blob.digest)))
    const left = await readdir(directory, { recursive: true, withFileTypes: true })
    expect(left.filter((entry) => entry.isFile())).toHaveLength(testCase.offered)
  },
)
