import { expect, it } from 'vitest'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { Model } from './stored-model.ts'
import { withFormSettings } from './tflite-form.ts'

const blobs = { path: (digest: string) => digest, pin: () => () => undefined } as unknown as BlobStore
const versions = [
  { version: 1, tflite: { digest: 'first' } },
  { version: 2, tflite: { digest: 'second' } },
  { version: 3, tflite: { digest: 'second' }, quantization: { fallbackVersion: 2 } },
]

it.each([
  ['the newest, although it is still rolling out', [], { path: 'second', version: 2 }],
  ['never that of a rejected version', [2], { path: 'first', version: 1 }],
  ['the pinned one', [1, 2, 3], { path: 'first', version: 1 }],
])('the last good form is %s', async (_, excluded: number[], fallback) => {
  const rollout = { isPinnedOrRejected: (version: number) => excluded.includes(version) }
  const model = { plan: {}, versions, base: versions[0], rollout } as unknown as Model
  expect(await withFormSettings(blobs, model, (settings) => Promise.resolve(settings))).toEqual({ fallback })
})
