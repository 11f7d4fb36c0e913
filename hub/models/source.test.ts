import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, expect, it, vi } from 'vitest'
import type { Fetch } from '#federation/storage/http/client.ts'
import { DownloadDirectory } from './download-directory.ts'
import { createRemoteSource, type RemoteSourceOptions } from './remote-source.ts'
import { createModelSource, type ModelSourceOptions, type SourceRequest } from './source.ts'

const DIGEST = `sha256:${'0'.repeat(64)}`

function request(changes: Partial<SourceRequest> = {}): SourceRequest {
  const { signal } = new AbortController()
  return { storageUri: 'configmap://model/model.onnx', namespace: 'city', digest: '', signal, ...changes }
}

function respond(status: number, headers = {}): Fetch {
  return async (url) =>
    Promise.resolve({ url, status, headers, body: Readable.from([Buffer.from('model bytes')]) })
}

async function load(
  changes: Partial<SourceRequest>,
  options: Partial<ModelSourceOptions & RemoteSourceOptions> = {},
): Promise<Uint8Array> {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'source-'))
  const source = createModelSource({
    readConfigMap: async (namespace, name, key) =>
      Promise.resolve(name === 'model' ? Buffer.from(`${namespace}/${name}/${key}`) : undefined),
    remote: createRemoteSource({
      directory: await DownloadDirectory.open(dir.path),
      fetch: respond(200),
      readSecret: undefined,
      allowedSources: ['*'],
      now: () => 0,
      ...options,
    }),
    ...options,
  })
  const chunks: Uint8Array[] = []
  for await (const chunk of source.load(request(changes))) chunks.push(chunk)
  return Buffer.concat(chunks)
}

const https = { storageUri: 'https://models.example/traffic.onnx', digest: DIGEST }

describe('model source', () => {
  it("reads a ConfigMap in the model's namespace", async () => {
    expect(Buffer.from(await load({})).toString()).toBe('city/model/model.onnx')
  })

  it('does not follow a redirect to a link-local address', async () => {
    const fetch = vi.fn(respond(302, { location: 'https://169.254.1.1/' }))
    await expect(load(https, { fetch })).rejects.toMatchObject({ reason: 'SourceNotAllowed' })
    expect(fetch).toHaveBeenCalledOnce()
  })

  it.each([
    { storageUri: https.storageUri, allowedSources: ['https://other.example'], says: 'hub.allowedSources' },
    ...['oci://registry.example/a:v1', 's3://models/a', 'hf://a/b/c'].map((storageUri) => ({
      storageUri,
      allowedSources: ['https://other.example'],
      says: 'hub.allowedSources',
    })),
    { storageUri: 'https://169.254.1.1/model.onnx', allowedSources: ['*'], says: 'link-local' },
  ])(
    'denies a source and gives a reason, without sending a request ($storageUri)',
    async ({ storageUri, allowedSources, says }) => {
      const fetch = vi.fn()
      await expect(load({ ...https, storageUri }, { fetch, allowedSources })).rejects.toMatchObject({
        name: 'SourceUnreachableError',
        reason: 'SourceNotAllowed',
        message: expect.stringContaining(says) as string,
      })
      expect(fetch).not.toHaveBeenCalled()
    },
  )

  it.each([
    { name: 'http', change: { storageUri: 'http://models.example/x' }, reason: 'StorageUriUnsupported' },
    { name: 'a file URI', change: { storageUri: 'file:///etc/passwd' }, reason: 'StorageUriUnsupported' },
    {
      name: 'a nested ConfigMap path',
      change: { storageUri: 'configmap://a/b/c' },
      reason: 'StorageUriUnsupported',
    },
    { name: 'https without a digest', change: { ...https, digest: '' }, reason: 'DigestMissing' },
  ])('rejects an invalid source permanently ($name)', async ({ change, reason }) => {
    await expect(load(change)).rejects.toMatchObject({ name: 'ModelRefused', reason })
  })

  it('rejects a download that exceeds the size limit', async () => {
    await expect(load(https, { maximumBytes: 5 })).rejects.toMatchObject({ reason: 'ModelTooLarge' })
  })

  it.each([
    {
      name: 'a missing ConfigMap',
      change: { storageUri: 'configmap://other/key' },
      reason: 'ConfigMapMissing',
    },
    {
      name: 'an unreachable API server',
      change: {},
      options: { readConfigMap: async () => Promise.reject(new Error('away')) },
      reason: 'ConfigMapUnreadable',
    },
    {
      name: 'a 503 response',
      change: https,
      options: { fetch: respond(503) },
      reason: 'DownloadFailed',
    },
    {
      name: 'an unreadable Secret',
      change: https,
      options: { readSecret: async () => Promise.reject(new Error('away')) },
      reason: 'SecretUnreadable',
    },
  ])('treats a failure as retryable ($name)', async ({ change, options, reason }) => {
    await expect(load(change, options)).rejects.toMatchObject({ name: 'SourceUnreachableError', reason })
  })
})
