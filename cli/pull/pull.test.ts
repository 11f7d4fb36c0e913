import { generateKeyPairSync } from 'node:crypto'
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { type ModelVersionManifest, signManifest } from '#federation/artifact/manifest.ts'
import { computeDigest } from '#util/digest.ts'
import type { ModelApi } from '../cluster/model-api.ts'
import { ProgressBar } from '../cluster/progress-bar.ts'
import { download } from './download.ts'
import { chooseDownload, chooseFormat, parseKeys, verifyVersion } from './verify.ts'

const keys = generateKeyPairSync('ed25519')
const FILE = Buffer.from('0123456789')
const WANTED = { namespace: 'plant', name: 'pump', version: 3 }
const MANIFEST: ModelVersionManifest = {
  ...WANTED,
  uid: 'u',
  model: { digest: computeDigest(FILE), size: FILE.length },
  created: '2026-01-01T00:00:00Z',
  metrics: {},
  participants: 0,
  samples: 0,
}

function verify(
  changes: Partial<ModelVersionManifest>,
  wanted: Parameters<typeof verifyVersion>[2] = WANTED,
): ModelVersionManifest {
  const signed = { ...MANIFEST, ...changes }
  const manifest = signManifest(signed, keys.privateKey).toString('base64')
  const response = { uid: 'restored', signedUid: 'u', version: signed.version, manifest, publicKey: '' }
  return verifyVersion(response, [generateKeyPairSync('ed25519').publicKey, keys.publicKey], wanted)
}

it.each([
  [{ out: 'a.TFLite' }, 'tflite'],
  [{ out: 'a.bin', format: 'safetensors' }, 'safetensors'],
  [{ out: 'a.bin' }, undefined],
] as const)('takes the format of %o to be %s', (flags, format) => {
  expect(chooseFormat(flags)).toBe(format)
})

it('rejects an extension that contradicts --format', () => {
  expect(() => chooseFormat({ out: 'a.tflite', format: 'onnx' })).toThrow('does not fit --format onnx')
})

it.each([{}, { uid: undefined }])('accepts the requested version (%o)', (changes) => {
  expect(verify(changes)).toMatchObject(WANTED)
})

it.each([{ namespace: 'office' }, { name: 'fan' }, { version: 2 }, { uid: 'deleted' }])(
  'rejects a validly signed manifest with %o',
  (changes) => {
    expect(() => verify(changes)).toThrow('expected version 3 of plant/pump (UID u)')
  },
)

it('pulls an untrained version only by its number', () => {
  const latest = { ...WANTED, version: undefined }
  expect(() => verify({ untrained: ['Scales'] }, latest)).toThrow('add --version 3')
  expect(verify({ untrained: ['Scales'] })).toMatchObject(WANTED)
  expect(verify({ untrained: ['LocalParameters'] }, latest)).toMatchObject(WANTED)
})

it('rejects a key of another kind', () => {
  const pem = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({
    type: 'spki',
    format: 'pem',
  })
  for (const text of [pem, 'text']) expect(() => parseKeys(text, 'k')).toThrow('k is not an Ed25519')
})

it('chooses the file for a format', () => {
  const tflite = { digest: computeDigest(Buffer.from('x')), size: 1 }
  const weights = { ...MANIFEST, format: 'safetensors' as const }
  expect(chooseDownload({ ...MANIFEST, tflite }, 'tflite')).toMatchObject({ file: 'tflite', ...tflite })
  expect(chooseDownload(weights)).toMatchObject({ format: 'safetensors', extractsWeights: false })
  expect(() => chooseDownload(weights, 'onnx')).toThrow('use --format safetensors')
  expect(() => chooseDownload(MANIFEST, 'tflite', 'the reason')).toThrow('form: the reason')
})

it('continues the partial file of an earlier run', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-pull-'))
  const partial = join(dir.path, 'partial')
  await writeFile(partial, FILE.subarray(0, 4))
  const offsets: number[] = []
  const bytes: ModelApi['bytes'] = (_, prepare) => {
    const offset = Number(prepare(false).query['offset'])
    offsets.push(offset)
    return Promise.resolve(FILE.subarray(offset, offset + 3))
  }
  const bar = new ProgressBar({ write: () => true })
  await download({ api: { bytes }, bar }, { ...chooseDownload(MANIFEST), uid: 'u', version: 3 }, partial)
  expect(offsets).toEqual([4, 7])
  expect(await readFile(partial)).toEqual(FILE)
})
