import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'

import { SettingsError } from '../settings-error.ts'
import { KEYS, SIGNING } from '../testing/published-models.ts'
import { readSettings, type ServeFlags } from './settings.ts'

const dir = mkdtempSync(join(tmpdir(), 'serve-settings-'))
const PUBLIC = join(dir, 'public.pem')
const PRIVATE = join(dir, 'private.pem')
writeFileSync(PUBLIC, SIGNING.TRIBUTARY_SIGNING_PUBLIC_KEY.repeat(2))
writeFileSync(PRIVATE, KEYS.privateKey.export({ type: 'pkcs8', format: 'pem' }))
afterAll(() => rmSync(dir, { recursive: true }))

const EXPORT = 'oci://registry.example:5000/team/city/traffic'
const DEFAULTS = { host: '127.0.0.1', port: '8000', threads: '1' }
const key = [PUBLIC]

const read = async (source: string, flags: Partial<ServeFlags>) =>
  await readSettings(source, { ...DEFAULTS, ...flags }, { HOME: '/home/user' })

it('takes the model from the address of an export, and every key from every file', async () => {
  const settings = await read(EXPORT, { key: [PUBLIC, PUBLIC] })
  expect(settings).toMatchObject({
    model: { namespace: 'city', name: 'traffic' },
    intervalMs: 60_000,
    stateFolder: '/home/user/.local/state/tributary/city.traffic',
  })
  expect(settings.keys).toHaveLength(4)
})

it.each([
  ['/media/traffic.tflite', 'traffic'],
  ['My Model.onnx', 'model'],
])('names the unsigned file %s default/%s', async (file, name) => {
  expect((await read(file, { unsigned: true })).model).toEqual({ namespace: 'default', name })
})

it.each<[string, Partial<ServeFlags>, string]>([
  [EXPORT, {}, '--key is required'],
  ['model.onnx', {}, 'pass --unsigned'],
  ['model.onnx', { key, unsigned: true }, '--key does not apply'],
  [EXPORT, { unsigned: true }, '--unsigned does not apply'],
  [EXPORT, { key, allowDowngrade: true }, '--allow-downgrade does not apply'],
  [EXPORT, { key, manifest: 'a' }, '--manifest does not apply'],
  ['model.onnx', { unsigned: true, plainHttp: true }, '--plain-http does not apply'],
  ['model.onnx', { key }, '--model NAMESPACE/NAME is required'],
  ['model.onnx', { key, model: '../x' }, '--model ../x: expected NAMESPACE/NAME'],
  [EXPORT, { key, model: 'city/other' }, 'the source is the export of city/traffic'],
  [`${EXPORT}:v2`, { key }, 'without a tag'],
  ['s3://bucket/traffic', { key }, 'expected oci://'],
  ['oci://user:secret@registry.example/city/traffic', { key }, 'the source has credentials'],
  ['https://user:secret@models.example/a.onnx', { key }, 'the source has the scheme https'],
  [EXPORT, { key: [PRIVATE] }, 'private.pem: expected Ed25519 public keys'],
  [EXPORT, { key: [join(dir, 'missing')] }, 'no such file'],
  [EXPORT, { key, host: 'localhost' }, '--host localhost'],
  [EXPORT, { key, port: '65536' }, '--port 65536'],
  [EXPORT, { key, threads: '0' }, '--threads 0'],
  [EXPORT, { key, interval: '5m' }, '--interval 5m'],
])('rejects case %#: %s', async (source, flags, message) => {
  const error = await read(source, flags).catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(SettingsError)
  expect(String(error)).toContain(message)
  expect(String(error)).not.toContain('secret')
})
