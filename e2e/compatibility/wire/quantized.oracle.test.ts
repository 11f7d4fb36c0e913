// An agent of release 0.3.0 must verify a version of a quantized source, and derive its form.
import { expect, it } from 'vitest'

import type * as Verify from '#edge-agent/model-server/store/verify.ts'
import { KEYS } from '#edge-agent/testing/published-models.ts'
import { publishTflite } from '#edge-agent/testing/tflite-versions.ts'
import type * as Form from '#federation/artifact/tflite-form.ts'
import { withQuantizedForm } from '#hub/compiler/quantized/form.ts'
import { toOnnx } from '#training/tflite/import.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'

import { ensureSources, importFrom, WITH_PRIVACY } from '../release.ts'

/** The first use builds the release. */
const TIMEOUT_MS = 15 * 60_000

it('lets the agent of 0.3.0 derive a quantized form', { timeout: TIMEOUT_MS }, async () => {
  const sources = await ensureSources(WITH_PRIVACY)
  const { extractTflite } = await importFrom<typeof Form>(
    sources,
    'libraries/federation/artifact/tflite-form.ts',
  )
  const { checkManifest } = await importFrom<typeof Verify>(
    sources,
    'edge-agent/model-server/store/verify.ts',
  )
  const file = readFixture('int8-mlp')
  const model = await withQuantizedForm(toOnnx(file))
  const signed = { quantization: { state: 'Imported', offered: true } } as const
  const { envelope, manifest } = publishTflite(1, file, { model, signed })
  expect(checkManifest(envelope, manifest, [KEYS.publicKey]).tflite).toEqual(manifest.tflite)
  expect(extractTflite(model)).toEqual(file)
})
