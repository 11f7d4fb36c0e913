// Starts the thread from the hub's real entry file, which only the loopback suite has bundled.
import { createHash } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { applyMasks, type Mask } from '#federation/privacy/masking/masks.ts'
import { Quantizer, TRAILER_WORDS } from '#federation/privacy/masking/quantize.ts'
import { resolveEntry } from '#util/process/testing/bundles.ts'
import { MIN_THREAD_WORDS, runSum } from './sum-thread.ts'
import type { SumJob } from './sum.ts'

const ENTRY = resolveEntry(new URL('../../../../operator/main.ts', import.meta.url))
const MASKS = 64
/** Many slices, the last of them partial. */
const LENGTH = MIN_THREAD_WORDS / MASKS + 3
const { signal } = new AbortController()

let folder: string
let job: SumJob
const values = Float32Array.from({ length: LENGTH }, (_, at) => Math.sin(at))

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tributary-sum-'))
  const encoding = { range: 1, maxWeight: 2 }
  const keys = Array.from({ length: MASKS }, (_, at) => createHash('sha256').update(String(at)).digest())
  const toMasks = (sign: Mask['sign']) => keys.map((key) => ({ key, sign }))
  const quantizer = new Quantizer(encoding, {
    samples: 2,
    length: LENGTH,
    norm: 0,
    roundingKey: new Uint8Array(32),
  })
  const words = new Int32Array(LENGTH + TRAILER_WORDS)
  words.set(quantizer.next(values))
  words.set(quantizer.getTrailer(), LENGTH)
  applyMasks(words, 0, toMasks(1))
  await writeFile(join(folder, 'masked'), words)
  job = {
    paths: [join(folder, 'masked')],
    masks: toMasks(-1),
    encoding,
    length: LENGTH,
    target: join(folder, 'sum'),
  }
})
afterAll(async () => rm(folder, { recursive: true }))

it('a thread unmasks a large sum to the same bits as the main thread', async () => {
  const inline = await runSum({ ...job, target: join(folder, 'inline') }, undefined, signal)
  expect(await runSum(job, ENTRY, signal)).toEqual(inline)
  const sum = new Float32Array(Uint8Array.from(await readFile(job.target)).buffer)
  expect(sum.length).toBe(LENGTH)
  expect(sum.findIndex((value, at) => Math.abs(value - 2 * values[at]!) > 1e-6)).toBe(-1)
})

it("a thread's error keeps its code, by which the hub recognizes a full disk", async () => {
  await expect(runSum({ ...job, target: '/dev/full' }, ENTRY, signal)).rejects.toMatchObject({
    code: 'ENOSPC',
  })
})

it('a thread ends when its campaign stops', async () => {
  await expect(runSum(job, ENTRY, AbortSignal.abort())).rejects.toThrow('aborted')
})
