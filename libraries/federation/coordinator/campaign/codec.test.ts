import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { encodeUpdate } from '#federation/codecs/codec.ts'
import { UploadCodec } from '#federation/codecs/configuration.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import { UpdateCodec } from './codec.ts'

/** More than one slice, and not a whole number of slices. */
const LENGTH = 70_001
const tensors = [{ shape: [LENGTH], trainable: true }]

it.each(['Float16', 'Int8'])('measures the norm of a %s update while checking it', async (type) => {
  const directory = await mkdtemp(join(tmpdir(), 'tributary-codec-'))
  onTestFinished(async () => rm(directory, { recursive: true }))
  const codec = UploadCodec.parse({ type })
  const path = join(directory, 'update')
  await writeFile(path, encodeUpdate(new Float32Array(LENGTH).fill(2), updateLayout(tensors), codec, 1))
  const verdict = await new UpdateCodec(codec, { tensors, trainableCount: LENGTH }, 0).checkFile(
    path,
    referenceKernels,
  )
  expect(verdict?.ok && verdict.squaredNorm / LENGTH).toBeCloseTo(4, 1)
})
