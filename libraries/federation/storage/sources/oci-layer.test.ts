import { expect, it } from 'vitest'
import { selectModel } from './oci-layer.ts'

const digest = (digit: string): string => `sha256:${digit.repeat(64)}`
const layer = (digit: string, mediaType: string, annotations?: object) => ({
  digest: digest(digit),
  mediaType,
  annotations,
})
const select = (manifest: object) => selectModel(Buffer.from(JSON.stringify(manifest)))
const MODEL_PACK = 'application/vnd.cncf.model'

it("ignores a ModelPack's documentation", () => {
  const layers = [layer('1', `${MODEL_PACK}.doc.v1.raw`), layer('2', `${MODEL_PACK}.weight.v1.raw`)]
  expect(select({ layers })).toEqual({ layer: digest('2') })
})

it('ignores the attestations in an index', () => {
  const manifests = [layer('1', '', { 'vnd.docker.reference.type': 'attestation-manifest' }), layer('2', '')]
  expect(select({ manifests })).toEqual({ manifest: digest('2') })
})

it.each<[string, object]>([
  [
    'a container image',
    {
      config: { mediaType: 'application/vnd.oci.image.config.v1+json' },
      layers: [layer('1', 'application/vnd.oci.image.layer.v1.tar+gzip')],
    },
  ],
  ['an index of 2 manifests', { manifests: [layer('1', ''), layer('2', '')] }],
  ['has 2 files', { layers: ['1', '2'].map((digit) => layer(digit, `${MODEL_PACK}.weight.v1.raw`)) }],
  [
    '"model.onnx", "model.tflite"',
    {
      layers: ['model.onnx', 'model.tflite'].map((name) =>
        layer('1', '', { 'org.opencontainers.image.title': name }),
      ),
    },
  ],
  ['is an archive', { layers: [layer('1', `${MODEL_PACK}.weight.v1.tar`)] }],
  ["an export's pointer", { layers: [layer('1', 'application/vnd.dsse.envelope.v1+json')] }],
  ['has no file', { layers: [layer('1', 'application/vnd.oci.empty.v1+json')] }],
  ['not an OCI manifest', { layers: [{ digest: '../../other/blobs/x' }] }],
])('fails with "%s"', (message, manifest) => {
  expect(() => select(manifest)).toThrow(message)
})
