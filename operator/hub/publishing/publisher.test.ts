import { describe, expect, it } from 'vitest'
import { digestOf } from '#federation/wire/digest.ts'
import type { Send } from '../outbound.ts'
import { bytesContent, type CopiedVersion } from './copied.ts'
import type { Bucket, Credentials } from './credentials.ts'
import { publisher } from './publisher.ts'
import { bucketStandIn, registryStandIn, type StandIn } from './testing/servers.ts'

const MODEL = Buffer.from('the model')
const SIGNED = Buffer.from('{"payload":"the manifest"}')
const NOW = Date.parse('2023-11-14T22:13:20Z')
const LOGIN = Buffer.from('hub:secret').toString('base64')

function aVersion(changes: { version?: number; model?: Buffer; signed?: Buffer } = {}): CopiedVersion {
  const { version = 5, model = MODEL, signed = SIGNED } = changes
  const contents = { model: bytesContent(model), manifest: bytesContent(signed) }
  return { namespace: 'city', name: 'digits', version, createdMs: NOW, ...contents }
}

const BUCKET: Bucket = {
  ...{ endpoint: 'https://s3.example', region: 'eu-1', sessionToken: undefined },
  ...{ accessKeyId: 'key', secretAccessKey: 'secret' },
}

const credentials: Credentials = {
  registry: async (host) => {
    const origin = `https://${host}`
    return Promise.resolve({ origin, login: LOGIN, isNamed: (url) => url.startsWith(`${origin}/`) })
  },
  bucket: async () => Promise.resolve(BUCKET),
}

async function publish(to: Send, uri: string, version = aVersion()): Promise<string> {
  const copy = publisher({ credentials, send: to, now: () => NOW })
  return copy(uri, version, new AbortController().signal)
}

const read = ({ kept }: StandIn, path: string): unknown => JSON.parse(kept.get(path)?.toString() ?? 'null')

interface Manifest {
  artifactType: string
  layers: { digest: string; annotations: Record<string, string> }[]
  subject?: { digest: string }
}
interface Index {
  manifests: { digest: string; artifactType?: string }[]
}

const REPOSITORY = '/v2/models/city/digits'
const REGISTRY = 'oci://registry.example/models'

describe('export to a registry', () => {
  it('pushes the .onnx file under the version tag, with the signed manifest as a referrer', async () => {
    const registry = registryStandIn()
    expect(await publish(registry.send, REGISTRY)).toBe('registry.example/models/city/digits:v5')
    const model = read(registry, `${REPOSITORY}/manifests/v5`) as Manifest
    expect(model.artifactType).toBe('application/vnd.cncf.model.manifest.v1+json')
    expect(model.layers[0]?.annotations['org.opencontainers.image.title']).toBe('model.onnx')
    expect(registry.kept.get(`${REPOSITORY}/blobs/${model.layers[0]?.digest ?? ''}`)).toEqual(MODEL)

    const subject = digestOf(registry.kept.get(`${REPOSITORY}/manifests/v5`) ?? MODEL)
    const index = read(registry, `${REPOSITORY}/manifests/${subject.replace(':', '-')}`) as Index
    expect(index.manifests).toMatchObject([{ artifactType: 'application/vnd.tributary.model-version+json' }])
    const signature = read(
      registry,
      `${REPOSITORY}/manifests/${index.manifests[0]?.digest ?? ''}`,
    ) as Manifest
    expect(signature.subject?.digest).toBe(subject)
    expect(registry.kept.get(`${REPOSITORY}/blobs/${signature.layers[0]?.digest ?? ''}`)).toEqual(SIGNED)
    expect(registry.asked.at(-1)).toBe(`PUT ${REPOSITORY}/manifests/v5`)
  })

  it('uses no fallback tag if the registry supports the referrers API', async () => {
    const registry = registryStandIn({ hasReferrers: true })
    await publish(registry.send, REGISTRY)
    expect([...registry.kept.keys()].filter((path) => path.includes('/sha256-'))).toEqual([])
  })

  it.each([{ hasReferrers: true }, { hasReferrers: false }])(
    'pushes a version once, and only a new signature after a key rotation (referrers: $hasReferrers)',
    async (options) => {
      const registry = registryStandIn(options)
      await publish(registry.send, REGISTRY)
      const pushes = (): number => registry.asked.filter((asked) => asked.startsWith('PUT')).length
      const before = pushes()
      await publish(registry.send, REGISTRY)
      expect(pushes()).toBe(before)
      await publish(registry.send, REGISTRY, aVersion({ signed: Buffer.from('{"payload":"other key"}') }))
      expect(registry.asked.slice(-6)).not.toContain(`PUT ${REPOSITORY}/manifests/v5`)
      expect(pushes()).toBe(before + (options.hasReferrers ? 2 : 3))
    },
  )

  it('does not overwrite a different model', async () => {
    const registry = registryStandIn()
    await publish(registry.send, REGISTRY)
    const other = publish(registry.send, REGISTRY, aVersion({ model: Buffer.from('another') }))
    await expect(other).rejects.toMatchObject({ reason: 'VersionTaken' })
    await publish(registry.send, REGISTRY, aVersion({ model: Buffer.from('another'), version: 6 }))
  })

  it('fails if the server does not respond like a registry', async () => {
    const body = Buffer.from('<html>a portal</html>')
    const send: Send = async () => Promise.resolve({ status: 200, headers: {}, body })
    const published = publish(send, REGISTRY)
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
  ])('authenticates with $name', async (options) => {
    expect(await publish(registryStandIn(options).send, REGISTRY)).toMatch(/:v5$/)
  })

  it('reports missing push permission, with the remedy', async () => {
    const { send } = registryStandIn({ challenge: 'Basic realm="x"', authorization: 'Basic other' })
    await expect(publish(send, REGISTRY)).rejects.toMatchObject({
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
    const { send } = registryStandIn(options)
    const seen: string[] = []
    const watched: Send = async (url, request) => {
      seen.push(new URL(url).host)
      return send(url, request)
    }
    await expect(publish(watched, REGISTRY)).rejects.toMatchObject({ reason: 'CredentialsMissing' })
    expect(new Set(seen)).toEqual(new Set(['registry.example']))
  })
})

describe('export to a bucket', () => {
  const FOLDER = '/models/prod/city/digits/5'

  it('stores the model and its signed manifest under the version number', async () => {
    const server = bucketStandIn()
    expect(await publish(server.send, 's3://models/prod')).toBe('s3://models/prod/city/digits/5/model.onnx')
    expect(Object.fromEntries(server.kept)).toEqual({
      [`${FOLDER}/model.onnx`]: MODEL,
      [`${FOLDER}/manifest.dsse.json`]: SIGNED,
    })
    expect(server.asked.at(-1)).toBe(`PUT ${FOLDER}/model.onnx`)
  })

  it('uploads a version once and does not overwrite a different model', async () => {
    const server = bucketStandIn()
    await publish(server.send, 's3://models/prod')
    await publish(server.send, 's3://models/prod')
    expect(server.asked.filter((asked) => asked.startsWith('PUT'))).toHaveLength(2)
    const other = publish(server.send, 's3://models/prod', aVersion({ model: Buffer.from('another') }))
    await expect(other).rejects.toMatchObject({ reason: 'VersionTaken' })
  })

  it('does not overwrite an object that the hub did not write', async () => {
    const server = bucketStandIn()
    server.kept.set(`${FOLDER}/model.onnx`, MODEL)
    await expect(publish(server.send, 's3://models/prod')).rejects.toMatchObject({ reason: 'VersionTaken' })
  })

  it('names the required permissions when access is denied', async () => {
    const send: Send = async () => Promise.resolve({ status: 403, headers: {}, body: Buffer.alloc(0) })
    await expect(publish(send, 's3://models')).rejects.toMatchObject({
      reason: 'PublishDenied',
      message: expect.stringContaining('need s3:GetObject, s3:PutObject and s3:ListBucket') as unknown,
    })
  })
})
