import { expect, it } from 'vitest'
import { ModelState, type ModelVersion } from '#federation/wire/generated/tributary.ts'
import { buildTfliteConditions } from './tflite-form.ts'

const tflite = { digest: 'sha256:00', size: 1 }
const ONLY = 'version 2 is published as ONNX only'

it.each<[Partial<ModelVersion>[], string[]]>([
  [[], []],
  [
    [{ version: 1, tflite, quantization: '{"state":"Imported","offered":true}' }],
    ['True: the quantized form of version 1 is the imported file'],
  ],
  [
    [
      {
        version: 2,
        tflite,
        quantization: '{"state":"Unevaluated","offered":false,"fallbackVersion":1,"note":"a cause"}',
      },
    ],
    [
      'False: the quantized form of version 2 is withheld: it was not evaluated; a cause; the version carries the older .tflite file of version 1 instead',
    ],
  ],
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

it.each([{}, { tflite }])('says that spec.quantization has no effect on the version %j', (version) => {
  const model = { spec: { quantization: {} }, status: undefined }
  const [condition] = buildTfliteConditions({ model }, ModelState.fromPartial({ versions: [version] }))
  expect(condition?.message).toContain('spec.quantization has no effect')
})

it('says that an edit of spec.quantization does not change the verdict on a version', () => {
  const model = { spec: { quantization: { offerUnevaluated: true } }, status: undefined }
  const versions = [{ tflite, quantization: '{"state":"Unevaluated","offered":false}' }]
  const [condition] = buildTfliteConditions({ model }, ModelState.fromPartial({ versions }))
  expect(condition?.message).toMatch(/withheld: .*spec.quantization applies only to new versions$/)
})
