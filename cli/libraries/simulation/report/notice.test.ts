import { expect, it } from 'vitest'
import { extractTflite } from '#federation/artifact/tflite-form.ts'
import { NOTICE_KEY, readMetadata } from '#training/onnx/proto/metadata.ts'
import { readTflite } from '#training/tflite/file/read.ts'
import { withTfliteForm } from '#training/tflite/form.ts'
import { toOnnx } from '#training/tflite/import.ts'
import { readFixture } from '#training/tflite/testing/fixtures.ts'
import { withNotice } from './notice.ts'

it('writes a notice into both forms of a model, and leaves other models unchanged', () => {
  const model = withTfliteForm(toOnnx(readFixture('mlp')))
  expect(withNotice(model, undefined)).toBe(model)
  const marked = withNotice(model, 'no guarantee')
  expect(readMetadata(marked, NOTICE_KEY)).toBe('no guarantee')
  const { metadata } = readTflite(extractTflite(marked) ?? new Uint8Array(), () => true)
  expect(Buffer.from(metadata.find(({ name }) => name === NOTICE_KEY)?.data ?? []).toString()).toBe(
    'no guarantee',
  )
})
