import { describe, expect, it, vi } from 'vitest'
import { createModelSource, type ModelSourceOptions, type SourceRequest } from './source.ts'

const DIGEST = `sha256:${'0'.repeat(64)}`

function request(changes: Partial<SourceRequest> = {}): SourceRequest {
  const { signal } = new AbortController()
  return { storageUri: 'configmap://model/model.onnx', namespace: 'city', digest: '', signal, ...changes }
}

async function load(
  changes: Partial<SourceRequest>,
  options: Partial<ModelSourceOptions> = {},
): Promise<Uint8Array> {
  const source = createModelSource({
    readConfigMap: async (namespace, name, key) =>
      Promise.resolve(name === 'model' ? Buffer.from(`${namespace}/${name}/${key}`) : undefined),
    fetch: async () => Promise.resolve(new Response('model bytes')),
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

  it('downloads over HTTPS without following redirects', async () => {
    let seen: RequestInit | undefined
    const fetch: typeof globalThis.fetch = async (_url, init) => {
      seen = init
      return Promise.resolve(new Response('model bytes'))
    }
    expect(Buffer.from(await load(https, { fetch })).toString()).toBe('model bytes')
    expect(seen?.redirect).toBe('error')
  })

  it.each([
    { storageUri: https.storageUri, allowedSources: ['https://other.example'], says: 'hub.allowedSources' },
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
      options: { fetch: async () => Promise.resolve(new Response('', { status: 503 })) },
      reason: 'DownloadFailed',
    },
  ])('treats a failure as retryable ($name)', async ({ change, options, reason }) => {
    await expect(load(change, options)).rejects.toMatchObject({ name: 'SourceUnreachableError', reason })
  })

  it('times out a slow download', async () => {
    const fetch: typeof globalThis.fetch = async (_url, init) =>
      new Promise((_resolve, reject) => {
        init?.signal?.addEventListener('abort', () => reject(new Error('timed out')))
      })
    await expect(load(https, { fetch, timeoutMs: 5 })).rejects.toMatchObject({ reason: 'DownloadFailed' })
  })
})
