import { expect, it } from 'vitest'
import { ModelState, type ModelVersion } from '#federation/wire/generated/tributary.ts'
import { buildTfliteConditions } from './tflite-form.ts'

const tflite = { digest: 'sha256:00', size: 1 }
const ONLY = 'version 2 is published as ONNX only'

it.each<[Partial<ModelVersion>[], string[]]>([
  [[], []],
  [[{ version: 1 }], []],
  [[{ version: 1, tflite }], ['True: the newest version, 1, is published as ONNX and as .tflite']],
  [[{ version: 2, tfliteOmission: 'a cause' }], [`False: ${ONLY}: a cause`]],
  [
    [{ version: 2 }, { version: 1, tflite }],
    [`False: ${ONLY}: it does not descend from a .tflite file; version 1 is the newest with a .tflite form`],
  ],
])('describes the versions %j, also while the hub is away', (versions, expected) => {
  const conditions = buildTfliteConditions(
    { model: { spec: {}, status: undefined } },
    ModelState.fromPartial({ versions }),
  )
  expect(conditions.map(({ status, message }) => `${status}: ${message}`)).toEqual(expected)
  const status = { conditions: conditions.map((each) => ({ ...each, lastTransitionTime: '' })) }
  expect(buildTfliteConditions({ model: { spec: {}, status } }, undefined)).toEqual(conditions)
})
