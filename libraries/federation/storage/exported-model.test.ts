import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { expect, it, onTestFinished } from 'vitest'
import { computeDigest } from '#util/digest.ts'
import { openExportedModel } from './exported-model.ts'
import type { Fetch } from './http/client.ts'

const { signal } = new AbortController()

it.each([
  { reportsDigests: true, methods: ['GET', 'HEAD', 'HEAD', 'GET'] },
  { reportsDigests: false, methods: ['GET', 'HEAD', 'GET', 'HEAD', 'GET'] },
])('pulls an unchanged pointer only if it must (digests: $reportsDigests)', async (registry) => {
  const methods: string[] = []
  let pointer = ''
  const fetch: Fetch = async (url, { method }) => {
    methods.push(method)
    const manifest = Buffer.from(JSON.stringify({ layers: [{ data: btoa(pointer) }] }))
    const headers = registry.reportsDigests ? { 'docker-content-digest': computeDigest(manifest) } : {}
    return Promise.resolve({ url, status: 200, headers, body: Readable.from([manifest]) })
  }
  const environment = { DOCKER_CONFIG: import.meta.dirname }
  const exported = openExportedModel('oci://registry.example/city/digits', {
    fetch,
    environment,
    now: () => 0,
  })
  for (pointer of ['first', 'first', 'second'])
    expect(String(await exported.readPointer(signal))).toBe(pointer)
  expect(methods).toEqual(registry.methods)
})

const PROFILES = [
  '\uFEFF[default]\r\naws_access_key_id = first\r\naws_secret_access_key = a/b+c=\r\n',
  '[default]\n# aws_access_key_id = first\nAWS_ACCESS_KEY_ID=second\naws_secret_access_key=x\naws_session_token=t==\n' +
    '[edge]\naws_access_key_id: other\naws_secret_access_key = y',
]

it.each<[Record<string, string>, string[]]>([
  [{ AWS_SESSION_TOKEN: 'stale' }, ['none', 'first', 'second t==']],
  [{ AWS_PROFILE: 'edge' }, ['none', 'none', 'other']],
  [{ AWS_ACCESS_KEY_ID: 'fixed', AWS_SECRET_ACCESS_KEY: 'z' }, ['fixed', 'fixed', 'fixed']],
])('with %j and a credentials file that changes, signs with the keys %j', async (variables, expected) => {
  const dir = await mkdtemp(join(tmpdir(), 'credentials-'))
  onTestFinished(async () => rm(dir, { recursive: true }))
  const file = join(dir, 'credentials')
  const keys: string[] = []
  const fetch: Fetch = async (url, { headers = {} }) => {
    const [, key = 'none'] = /Credential=(\w+)/.exec(headers['authorization'] ?? '') ?? []
    keys.push(`${key} ${headers['x-amz-security-token'] ?? ''}`.trim())
    return Promise.resolve({ url, status: 404, headers: {}, body: Readable.from([]) })
  }
  const environment = { ...variables, AWS_SHARED_CREDENTIALS_FILE: file }
  const exported = openExportedModel('s3://models/city/digits', { fetch, environment, now: () => 0 })
  await exported.readPointer(signal)
  for (const text of PROFILES) {
    await writeFile(file, text)
    await exported.readPointer(signal)
  }
  expect(keys).toEqual(expected)
})

it('names the variable of a credentials file that cannot be read', async () => {
  const environment = { AWS_SHARED_CREDENTIALS_FILE: import.meta.dirname }
  const fetch: Fetch = async () => Promise.reject(new Error('no request is expected'))
  const exported = openExportedModel('s3://models/city/digits', { fetch, environment, now: () => 0 })
  await expect(exported.readPointer(signal)).rejects.toThrow('AWS_SHARED_CREDENTIALS_FILE names')
})
