// Release 0.3.0 named some weights of .tflite files after another layer. Manifests refer to those names.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { extractWeights } from '#cli/pull/weights.ts'
import { trainAndPublish } from '#e2e/clients/tflite/train.ts'
import { decodeSafetensors } from '#util/safetensors/file.ts'
import { readModel } from '#training/onnx/read.ts'
import type * as Form from '#training/tflite/form.ts'
import * as present from '#training/tflite/import.ts'
import { applyRecipe, FORM_KEY } from '#training/tflite/recipe.ts'
import { createFusedCnn } from '#training/tflite/testing/fixtures.ts'

import { ensureSources, importFrom, WITH_PRIVACY } from '../release.ts'

const KERNELS = ['conv2d_1.kernel', 'conv2d_1.kernel.2', 'dense.kernel']
/** The first use builds the release. */
const TIMEOUT_MS = 15 * 60_000

const listKernels = (names: Iterable<string>): string[] =>
  [...names].filter((name) => name.includes('kernel'))

it(
  'keeps the names of a stored version when it trains, exports and writes the .tflite form',
  { timeout: TIMEOUT_MS },
  async () => {
    const sources = await ensureSources(WITH_PRIVACY)
    const { toOnnx } = await importFrom<typeof present>(sources, 'libraries/training/tflite/import.ts')
    const { withTfliteForm } = await importFrom<typeof Form>(sources, 'libraries/training/tflite/form.ts')
    const stored = withTfliteForm(toOnnx(createFusedCnn()))
    await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-names-'))
    const configuration = { frozen: ['conv2d_1.kernel.2'] }
    const { onnx } = await trainAndPublish(stored, { configuration }, join(folder.path, 'model'))

    const before = readModel(stored).initializers
    const after = readModel(onnx).initializers
    expect(listKernels(after.keys())).toEqual(KERNELS)
    const isChanged = (name: string): boolean =>
      String(before.get(name)?.data) !== String(after.get(name)?.data)
    expect(KERNELS.map(isChanged)).toEqual([true, false, true])
    const exported = decodeSafetensors(extractWeights(onnx).bytes).tensors
    expect(listKernels(exported.map(({ name }) => name)).toSorted()).toEqual(KERNELS)
    const again = present.importTflite(applyRecipe(onnx, FORM_KEY) ?? expect.fail())
    expect(readModel(again.onnx).initializers).toEqual(after)
  },
)
