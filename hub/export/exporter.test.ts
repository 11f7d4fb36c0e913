import { describe, expect, it, vi } from 'vitest'
import { computeDigest } from '#util/digest.ts'
import type { Send } from '#federation/storage/http/client.ts'
import { bytesContent } from '#federation/storage/content.ts'
import type { ExportedVersion } from './exported-version.ts'
import { createTestExporter, type TestExporterOptions } from './testing/real-exporter.ts'
import { fakeBucket, fakeRegistry, type FakeServer } from './testing/fake-servers.ts'

const MODEL = Buffer.from('the model')
const SIGNED = Buffer.from('{"payload":"the manifest"}')
const NOW = Date.parse('2023-11-14T22:13:20Z')
const LOGIN = Buffer.from('hub:secret').toString('base64')

function aVersion(changes: { version?: number; model?: Buffer; signed?: Buffer } = {}): ExportedVersion {
  const { version = 5, model = MODEL, signed = SIGNED } = changes
  const contents = { model: bytesContent(model), manifest: bytesContent(signed) }
  return { namespace: 'city', name: 'digits', version, createdMs: NOW, ...contents }
}

const SECRETS = {
  dockerConfig: JSON.stringify({ auths: { 'registry.example': { auth: LOGIN } } }),
  variables: {
    AWS_ENDPOINT_URL: 'https://s3.example',
    AWS_REGION: 'eu-1',
    AWS_ACCESS_KEY_ID: 'key',
    AWS_SECRET_ACCESS_KEY: 'secret',
  },
}

async function exportVersion(
  send: Send,
  uri: string,
  version = aVersion(),
  options: TestExporterOptions = {},
): Promise<string> {
  const exporter = createTestExporter({ ...SECRETS, send, now: () => NOW, ...options })
  return exporter.exportVersion(uri, version, new AbortController().signal)
}

const read = ({ objects }: FakeServer, path: string): unknown =>
  JSON.parse(objects.get(path)?.toString() ?? 'null')

interface Manifest {
  artifactType: string
  config: { digest: string }
  layers: { digest: string; annotations: Record<string, string> }[]
  subject?: { digest: string }
}
interface Index {
  manifests: { digest: string; artifactType?: string }[]
}

const isWrite = (request: string): boolean => request.startsWith('PUT')

const REPOSITORY = '/v2/models/city/digits'
const REGISTRY = 'oci://registry.example/models'

describe('export to a registry', () => {
  it('pushes the .onnx file under the version tag, with the signed manifest as a referrer', async () => {
    const registry = fakeRegistry()
    expect(await exportVersion(registry.send, REGISTRY)).toBe('registry.example/models/city/digits:v5')
    const model = read(registry, `${REPOSITORY}/manifests/v5`) as Manifest
    expect(model.artifactType).toBe('application/vnd.cncf.model.manifest.v1+json')
    expect(model.layers[0]?.annotations['org.opencontainers.image.title']).toBe('model.onnx')
    expect(registry.objects.get(`${REPOSITORY}/blobs/${model.layers[0]?.digest ?? ''}`)).toEqual(MODEL)

    const subject = computeDigest(registry.objects.get(`${REPOSITORY}/manifests/v5`) ?? MODEL)
    const index = read(registry, `${REPOSITORY}/manifests/${subject.replace(':', '-')}`) as Index
    expect(index.manifests).toMatchObject([{ artifactType: 'application/vnd.tributary.model-version+json' }])
    const signature = read(
      registry,
      `${REPOSITORY}/manifests/${index.manifests[0]?.digest ?? ''}`,
    ) as Manifest
    expect(signature.subject?.digest).toBe(subject)
    expect(registry.objects.get(`${REPOSITORY}/blobs/${signature.layers[0]?.digest ?? ''}`)).toEqual(SIGNED)
    expect(registry.requests.findLast(isWrite)).toBe(`PUT ${REPOSITORY}/manifests/v5`)
  })

  it('builds the same artifact as release 0.2.0', async () => {
    const registry = fakeRegistry()
    await exportVersion(registry.send, REGISTRY)
    expect(computeDigest(registry.objects.get(`${REPOSITORY}/manifests/v5`) ?? MODEL)).toBe(
      'sha256:93ed5010b3a17cb84bb6746e863db786c76d9b3392a92a923cf245784f5c09f4',
    )
  })

  it('leaves a tag to another hub that pushed it during the upload', async () => {
    const registry = fakeRegistry()
    const racing: Send = async (url, request) => {
      if (url.includes('/referrers/'))
        await exportVersion(registry.send, REGISTRY, aVersion({ model: Buffer.from('another') }))
      return registry.send(url, request)
    }
    await expect(exportVersion(racing, REGISTRY)).rejects.toMatchObject({ reason: 'VersionTaken' })
    const { layers } = read(registry, `${REPOSITORY}/manifests/v5`) as Manifest
    expect(layers[0]?.digest).toBe(computeDigest(Buffer.from('another')))
  })

  it('does not contact the storage backend to which the registry redirects for a blob', async () => {
    const registry = fakeRegistry()
    const send: Send = async (url, request) => {
      const response = await registry.send(url, request)
      if (!url.includes('/blobs/sha256') || response.status !== 200) return response
      return { ...response, status: 307, headers: { location: 'https://backend.example/data' } }
    }
    await exportVersion(send, REGISTRY)
    expect(await exportVersion(send, REGISTRY, aVersion({ version: 6 }))).toMatch(/:v6$/)
  })

  it('names a safetensors file and its format', async () => {
    const registry = fakeRegistry()
    await exportVersion(registry.send, REGISTRY, { ...aVersion(), format: 'safetensors' })
    const { layers, config } = read(registry, `${REPOSITORY}/manifests/v5`) as Manifest
    expect(Object.values(layers[0]?.annotations ?? {})).toEqual(['model.safetensors', 'model.safetensors'])
    expect(read(registry, `${REPOSITORY}/blobs/${config.digest}`)).toMatchObject({
      config: { format: 'safetensors' },
    })
  })

  it('uses no fallback tag if the registry supports the referrers API', async () => {
    const registry = fakeRegistry({ hasReferrers: true })
    await exportVersion(registry.send, REGISTRY)
    expect([...registry.objects.keys()].filter((path) => path.includes('/sha256-'))).toEqual([])
  })

  it.each([{ hasReferrers: true }, { hasReferrers: false }])(
    'pushes only a new signature when a version is exported again after a key rotation (referrers: $hasReferrers)',
    async (options) => {
      const registry = fakeRegistry(options)
      await exportVersion(registry.send, REGISTRY)
      const pushes = (): number => registry.requests.filter((request) => request.startsWith('PUT')).length
      const before = pushes()
      await exportVersion(registry.send, REGISTRY)
      expect(pushes()).toBe(before)
      await exportVersion(
        registry.send,
        REGISTRY,
        aVersion({ signed: Buffer.from('{"payload":"other key"}') }),
      )
      expect(registry.requests.slice(-6)).not.toContain(`PUT ${REPOSITORY}/manifests/v5`)
      expect(pushes()).toBe(before + (options.hasReferrers ? 2 : 3))
    },
  )

  it('does not overwrite a different model', async () => {
    const registry = fakeRegistry()
    await exportVersion(registry.send, REGISTRY)
    const other = exportVersion(registry.send, REGISTRY, aVersion({ model: Buffer.from('another') }))
    await expect(other).rejects.toMatchObject({ reason: 'VersionTaken' })
    await exportVersion(registry.send, REGISTRY, aVersion({ model: Buffer.from('another'), version: 6 }))
  })

  it('fails if the server does not respond like a registry', async () => {
    const body = Buffer.from('<html>a portal</html>')
    const send: Send = async () => Promise.resolve({ status: 200, headers: {}, body })
    const published = exportVersion(send, REGISTRY)
    await expect(published).rejects.toThrow('the registry returned an unexpected response body')
  })

  const scope = 'repository:models/city/digits:pull,push'
  const token = Buffer.from(`Basic ${LOGIN} ${scope}`).toString('base64')
  it.each([
    { name: 'a password', challenge: 'Basic realm="x"', authorization: `Basic ${LOGIN}` },
    {
      name: 'a token',
      challenge: 'Bearer realm="https://registry.example/token",service="registry",scope="repository:x:pull"',
      authorization: `Bearer ${token}`,
    },
  ])('authenticates to the registry ($name)', async (options) => {
    expect(await exportVersion(fakeRegistry(options).send, REGISTRY)).toMatch(/:v5$/)
  })

  it('explains how to fix a missing push permission', async () => {
    const send: Send = async () => Promise.resolve({ status: 403, headers: {}, body: Buffer.alloc(0) })
    await expect(exportVersion(send, REGISTRY)).rejects.toMatchObject({
      reason: 'PublishDenied',
      message: expect.stringContaining(
        'allow the user in hub.publish.registrySecret to push to models/city/digits',
      ) as unknown,
    })
  })

  it.each([
    {
      name: 'token endpoint',
      options: { challenge: 'Bearer realm="https://elsewhere.example/token"', authorization: 'Bearer x' },
    },
    { name: 'upload location', options: { uploads: 'https://elsewhere.example' } },
  ])('does not contact an unconfigured server: $name', async ({ options }) => {
    const { send } = fakeRegistry(options)
    const seen: string[] = []
    const watched: Send = async (url, request) => {
      seen.push(new URL(url).host)
      return send(url, request)
    }
    await expect(exportVersion(watched, REGISTRY)).rejects.toMatchObject({ reason: 'CredentialsMissing' })
    expect(new Set(seen)).toEqual(new Set(['registry.example']))
  })
})

describe('export to a bucket', () => {
  const PREFIX = '/models/prod/city/digits/5'

  it('stores the model and its signed manifest under the version number', async () => {
    const server = fakeBucket()
    expect(await exportVersion(server.send, 's3://models/prod')).toBe(
      's3://models/prod/city/digits/5/model.onnx',
    )
    expect(Object.fromEntries(server.objects)).toEqual({
      [`${PREFIX}/model.onnx`]: MODEL,
      [`${PREFIX}/manifest.dsse.json`]: SIGNED,
    })
    expect(server.requests.findLast(isWrite)).toBe(`PUT ${PREFIX}/model.onnx`)
  })

  it('uploads a version only if the bucket has no model under that version', async () => {
    const server = fakeBucket()
    await exportVersion(server.send, 's3://models/prod')
    await exportVersion(server.send, 's3://models/prod')
    expect(server.requests.filter((request) => request.startsWith('PUT'))).toHaveLength(2)
    const other = exportVersion(server.send, 's3://models/prod', aVersion({ model: Buffer.from('another') }))
    await expect(other).rejects.toMatchObject({ reason: 'VersionTaken' })
  })

  it('names a safetensors file, and keeps its manifest when an ONNX version has the same number', async () => {
    const server = fakeBucket()
    const address = await exportVersion(server.send, 's3://models/prod', {
      ...aVersion(),
      format: 'safetensors',
    })
    expect(address).toBe('s3://models/prod/city/digits/5/model.safetensors')
    const other = exportVersion(server.send, 's3://models/prod', aVersion({ signed: Buffer.from('another') }))
    await expect(other).rejects.toMatchObject({ reason: 'VersionTaken' })
    expect(Object.fromEntries(server.objects)).toEqual({
      [`${PREFIX}/model.safetensors`]: MODEL,
      [`${PREFIX}/manifest.dsse.json`]: SIGNED,
    })
  })

  it('does not overwrite an object that the hub did not write', async () => {
    const server = fakeBucket()
    server.objects.set(`${PREFIX}/model.onnx`, MODEL)
    await expect(exportVersion(server.send, 's3://models/prod')).rejects.toMatchObject({
      reason: 'VersionTaken',
    })
  })

  it('exports to a server that rejects conditional writes, and warns', async () => {
    const server = fakeBucket()
    const send: Send = async (url, request) =>
      request.headers?.['if-none-match'] === undefined
        ? server.send(url, request)
        : { status: 501, headers: {}, body: Buffer.from('<Code>NotImplemented</Code>') }
    const warn = vi.fn()
    await exportVersion(send, 's3://models/prod', aVersion(), { logger: { warn } })
    expect(server.objects.get(`${PREFIX}/model.onnx`)).toEqual(MODEL)
    expect(warn.mock.calls).toEqual([
      [{ bucket: 'models' }, expect.stringContaining('lacks conditional writes')],
    ])
  })

  it('notices that it was overwritten on a server that ignores conditions', async () => {
    const server = fakeBucket()
    const send: Send = async (url, request) => {
      const response = await server.send(url, request)
      if (request.method !== 'PUT' || !url.endsWith('.onnx')) return response
      server.objects.delete(`${PREFIX}/model.onnx`)
      await exportVersion(server.send, 's3://models/prod', aVersion({ model: Buffer.from('another') }))
      return response
    }
    await expect(exportVersion(send, 's3://models/prod')).rejects.toMatchObject({ reason: 'VersionTaken' })
  })

  it('does not follow a redirect to a server that the Secret does not name', async () => {
    const seen: string[] = []
    const send: Send = async (url) => {
      seen.push(new URL(url).host)
      return Promise.resolve({
        status: 307,
        headers: { location: 'https://other.example/x' },
        body: Buffer.alloc(0),
      })
    }
    await expect(exportVersion(send, 's3://models')).rejects.toThrow(
      'directs the hub to https://other.example: make it',
    )
    expect(seen).toEqual(['s3.example'])
  })

  it('names the required permissions when access is denied', async () => {
    const send: Send = async () => Promise.resolve({ status: 403, headers: {}, body: Buffer.alloc(0) })
    await expect(exportVersion(send, 's3://models')).rejects.toMatchObject({
      reason: 'PublishDenied',
      message: expect.stringContaining('need s3:GetObject, s3:PutObject and s3:ListBucket') as unknown,
    })
  })
})

it.each<[string, TestExporterOptions, string]>([
  [
    REGISTRY,
    { dockerConfig: '{"auths":{}}' },
    'hub.publish.registrySecret has no entry for registry.example: add',
  ],
  [REGISTRY, { dockerConfig: '[]' }, 'is not of type dockerconfigjson: create it with kubectl create secret'],
  ['s3://models', { variables: {} }, 'needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'],
  [
    's3://models',
    { variables: { AWS_ENDPOINT_URL: 's3.example:9000' } },
    'AWS_ENDPOINT_URL must be a URL that starts with https://',
  ],
])('reports unusable credentials for %s without a request (%j)', async (uri, secrets, message) => {
  const server = fakeBucket()
  await expect(exportVersion(server.send, uri, aVersion(), secrets)).rejects.toMatchObject({
    reason: 'CredentialsMissing',
    message: expect.stringContaining(message) as unknown,
  })
  expect(server.requests).toEqual([])
})
