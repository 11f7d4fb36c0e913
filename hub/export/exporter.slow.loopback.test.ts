// Exports to real servers, Distribution and SeaweedFS, and reads the result with oras and with the reader of
// `tributary serve`.
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { REGISTRY_USER, startRegistry, type TestRegistry } from '#e2e/storage/registry.ts'
import { startS3Server, type TestS3Server } from '#e2e/storage/s3-server.ts'
import { verifyPointer } from '#federation/artifact/pointer.ts'
import { bytesContent } from '#federation/storage/content.ts'
import { openExportedModel } from '#federation/storage/exported-model.ts'
import { createFetch, createSend, type Send } from '#federation/storage/http/client.ts'
import { S3Bucket } from '#federation/storage/s3/bucket.ts'
import { parseS3Variables } from '#federation/storage/s3/settings.ts'
import { selectModel } from '#federation/storage/sources/oci-layer.ts'
import type { ExportedVersion, PointerOptions } from './exported-version.ts'
import { createTestExporter, type TestExporterOptions } from './testing/real-exporter.ts'

const { signal } = new AbortController()
const KEYS = generateKeyPairSync('ed25519')
const NOW = Date.now()

let dir: string
let registry: TestRegistry
let plainRegistry: TestRegistry
let s3: TestS3Server
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'export-'))
  registry = await startRegistry({ auth: 'token' })
  plainRegistry = await startRegistry({ tls: false })
  s3 = await startS3Server()
}, 600_000)
afterAll(async () => {
  await Promise.all([registry.remove(), plainRegistry.remove(), s3.remove(), rm(dir, { recursive: true })])
})

const content = (bytes: string) => bytesContent(Buffer.from(bytes))

function aVersion(name: string, version: number, model = `model ${version}`): ExportedVersion {
  const files = { model: content(model), manifest: content(`manifest of ${model}`) }
  return { namespace: 'city', name, version, createdMs: 0, ...files }
}

const hub = (options: TestExporterOptions = {}) =>
  createTestExporter({
    dockerConfig: registry.dockerConfig,
    variables: s3.variables,
    now: () => NOW,
    ...options,
  })

const toConfig = (auths: object): string => JSON.stringify({ auths })

describe.each([
  { kind: 'registry', getUri: (path: string) => `oci://${registry.host}/${path}` },
  { kind: 'bucket', getUri: (path: string) => `s3://${path}` },
])('an export to a $kind', ({ getUri }) => {
  const point = async (version: ExportedVersion, options: Partial<PointerOptions> = {}, exporter = hub()) =>
    exporter.movePointer(
      getUri('models'),
      version,
      { signingKey: KEYS.privateKey, lastSequence: 0, mayLower: true, ...options },
      signal,
    )

  function open(uri: string, credentials: Record<string, string>) {
    // Without an endpoint, the reader would contact AWS.
    const environment = { ...credentials, AWS_ENDPOINT_URL: s3.endpoint }
    return openExportedModel(uri, { fetch: createFetch({}), environment, now: () => Date.now() })
  }

  async function read(name: string, key = KEYS.publicKey) {
    const exported = open(`${getUri('models')}/city/${name}`, {
      ...s3.variables,
      DOCKER_CONFIG: registry.dockerConfigDir,
    })
    const pointer = verifyPointer((await exported.readPointer(signal)) ?? Buffer.alloc(0), [key])
    await exported.downloadModel(pointer, join(dir, 'model'), signal)
    const manifest = String(await exported.readManifest(pointer, signal))
    return { sequence: pointer.sequence, model: await readFile(join(dir, 'model'), 'utf8'), manifest }
  }

  it('has a pointer whose sequence grows through a rollback, with a stopped clock and no record', async () => {
    for (const [index, version] of [1, 2, 1].entries()) {
      expect(await point(aVersion('back', version))).toBe(NOW + index)
      expect(await read('back')).toEqual({
        sequence: NOW + index,
        model: `model ${version}`,
        manifest: `manifest of model ${version}`,
      })
    }
    expect(await point(aVersion('back', 1))).toBe(NOW + 2)
  })

  it('replaces a pointer that is older than the recorded one', async () => {
    await point(aVersion('replayed', 1))
    await point(aVersion('replayed', 1), { lastSequence: NOW + 50 })
    expect(await read('replayed')).toMatchObject({ sequence: NOW + 51 })
  })

  it('keeps its pointer against an outdated plan and a recreated EdgeModel', async () => {
    await point(aVersion('kept', 5))
    await point(aVersion('kept', 3), { mayLower: false })
    await expect(point(aVersion('kept', 1), { lineage: [] })).rejects.toThrow(
      'the pointer names version 5, which',
    )
    expect(await read('kept')).toMatchObject({ sequence: NOW, model: 'model 5' })
  })

  it('is signed again after a key rotation', async () => {
    const lastSequence = await point(aVersion('rotated', 1))
    const { privateKey, publicKey } = generateKeyPairSync('ed25519')
    await point(
      { ...aVersion('rotated', 1), manifest: content('signed again') },
      { signingKey: privateKey, lastSequence },
    )
    expect(await read('rotated', publicKey)).toEqual({
      sequence: NOW + 1,
      model: 'model 1',
      manifest: 'signed again',
    })
  })

  it('never replaces a different model, nor points to it', async () => {
    await point(aVersion('taken', 1))
    await expect(point(aVersion('taken', 1, 'another'))).rejects.toMatchObject({ reason: 'VersionTaken' })
    expect(await read('taken')).toMatchObject({ model: 'model 1', manifest: 'manifest of model 1' })
  })

  it('can be read without credentials only if it is public', async () => {
    const options = { signingKey: KEYS.privateKey, lastSequence: 0, mayLower: true }
    await hub().movePointer(getUri('public'), aVersion('open', 1), options, signal)
    expect(await open(`${getUri('public')}/city/open`, {}).readPointer(signal)).toBeInstanceOf(Buffer)
    expect(await open(`${getUri('public')}/city/none`, {}).readPointer(signal)).toBeUndefined()
    await expect(open(`${getUri('models')}/city/open`, {}).readPointer(signal)).rejects.toMatchObject({
      kind: 'Unauthenticated',
    })
  })
})

describe('a registry', () => {
  it('gives oras both forms, and the signed manifest even after garbage collection', async () => {
    const version = { ...aVersion('both', 5), tflite: content('the tflite form') }
    const address = await hub().exportVersion(`oci://${registry.host}/models`, version, signal)
    expect(address).toBe(`${registry.host}/models/city/both:v5`)
    await registry.collectGarbage()
    await registry.oras(['pull', address], dir)
    const found = JSON.parse(await registry.oras(['discover', '--format', 'json', address], dir)) as {
      manifests: { digest: string }[]
    }
    await registry.oras(['pull', address.replace(':v5', `@${found.manifests[0]?.digest ?? ''}`)], dir)
    const files = ['model.onnx', 'model.tflite', 'manifest.dsse.json'].map(async (file) =>
      readFile(join(dir, file), 'utf8'),
    )
    expect(await Promise.all(files)).toEqual(['model 5', 'the tflite form', 'manifest of model 5'])
  })

  it("is given an image's media types if it rejects others, and all readers accept them", async () => {
    const { host, dockerConfig, dockerConfigDir } = registry
    const send: Send = async (url, request) => {
      if (request.method !== 'PUT' || !url.includes('/manifests/')) return createSend({})(url, request)
      const body = new PassThrough()
      await request.body?.(body)
      const [type] = /application\/vnd\.(?!oci\.image\.)[^"]+/.exec(await text(body.end())) ?? []
      if (type === undefined) return createSend({})(url, request)
      const errors = [{ code: 'MANIFEST_INVALID', detail: `unknown media type: ${type}` }]
      return { status: 400, headers: {}, body: Buffer.from(JSON.stringify({ errors })) }
    }
    const warnings: unknown[] = []
    const exporter = hub({
      dockerConfig,
      send,
      logger: { warn: (fields: unknown) => void warnings.push(fields) },
    })
    const version = { ...aVersion('strict', 7), tflite: content('the tflite form') }
    const options = { signingKey: KEYS.privateKey, lastSequence: 0, mayLower: true }
    await exporter.exportVersion(`oci://${host}/models`, version, signal)
    await exporter.movePointer(`oci://${host}/models`, version, options, signal)
    expect(warnings).toContainEqual({ detail: expect.stringContaining('(unknown media type: ') as unknown })

    const address = `${host}/models/city/strict`
    await registry.oras(['pull', `${address}:v7`], dir)
    expect(await readFile(join(dir, 'model.onnx'), 'utf8')).toBe('model 7')
    expect(JSON.parse(await registry.oras(['manifest', 'fetch-config', `${address}:v7`], dir))).toEqual({
      architecture: 'unknown',
      os: 'unknown',
      rootfs: { type: 'layers', diff_ids: [version.model.digest, version.tflite.digest] },
    })
    const select = async (tag: string) =>
      selectModel(Buffer.from(await registry.oras(['manifest', 'fetch', `${address}:${tag}`], dir)))
    expect(await select('v7')).toEqual({ layer: version.model.digest })
    await expect(select('current')).rejects.toThrow("an export's pointer")
    const environment = { DOCKER_CONFIG: dockerConfigDir }
    const exported = openExportedModel(`oci://${address}`, {
      fetch: createFetch({}),
      environment,
      now: () => NOW,
    })
    const pointer = verifyPointer((await exported.readPointer(signal)) ?? Buffer.alloc(0), [KEYS.publicKey])
    expect(String(await exported.readManifest(pointer, signal))).toBe('manifest of model 7')
  })

  it('gets a new signature after garbage collection took the untagged one of an earlier release', async () => {
    const { host, dockerConfig } = plainRegistry
    // The second version takes the shared tag away from the first version's signature.
    const send: Send = async (url, request) =>
      createSend({})(request.method === 'PUT' ? url.replace(/signature-v.*/, 'shared') : url, request)
    for (const version of [1, 2])
      await hub({ dockerConfig, send }).exportVersion(`oci://${host}`, aVersion('old', version), signal)
    await plainRegistry.collectGarbage()
    const resigned = { ...aVersion('old', 1), manifest: content('signed again') }
    const address = await hub({ dockerConfig }).exportVersion(`oci://${host}`, resigned, signal)
    expect(
      JSON.parse(await plainRegistry.oras(['discover', '--format', 'json', address], dir)),
    ).toMatchObject({
      manifests: [{ artifactType: 'application/vnd.tributary.model-version+json' }],
    })
  })

  it('is reached over plain HTTP only if the Secret says so', async () => {
    const { host, dockerConfig } = plainRegistry
    const exportWith = async (config: string) =>
      hub({ dockerConfig: config }).exportVersion(`oci://${host}`, aVersion('plain', 1), signal)
    await expect(exportWith(toConfig({ [host]: REGISTRY_USER }))).rejects.toThrow(
      `${host} speaks plain HTTP, not HTTPS: to do without TLS, name the server http://${host} in the Secret`,
    )
    expect(await exportWith(dockerConfig)).toBe(`${host}/city/plain:v1`)
  })

  it('is followed through a 307 to another host that the Secret names', async () => {
    const front = createServer(({ url = '' }, response) =>
      response.writeHead(307, { location: plainRegistry.origin + url }).end(),
    )
    await once(front.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => front.close().closeAllConnections())
    const host = `127.0.0.1:${(front.address() as AddressInfo).port}`
    const exportWith = async (auths: object) =>
      hub({ dockerConfig: toConfig({ [`http://${host}`]: {}, ...auths }) }).exportVersion(
        `oci://${host}`,
        aVersion('moved', 1),
        signal,
      )
    await expect(exportWith({})).rejects.toThrow(`directs the hub to ${plainRegistry.origin}: add an entry`)
    await exportWith({ [plainRegistry.origin]: REGISTRY_USER })
    expect(await plainRegistry.oras(['repo', 'tags', `${plainRegistry.host}/city/moved`], dir)).toMatch(
      /^v1$/m,
    )
  })

  it('reports a wrong password as such', async () => {
    for (const { host, dockerConfig } of [registry, plainRegistry]) {
      const wrong = dockerConfig.replace(/"auth":"[^"]*"/, '"username":"tester","password":"wrong"')
      await expect(
        hub({ dockerConfig: wrong }).exportVersion(`oci://${host}`, aVersion('wrong', 1), signal),
      ).rejects.toMatchObject({
        reason: 'PublishDenied',
        message: expect.stringMatching(/ 401.*: check the user name and password/) as unknown,
      })
    }
  })
})

describe('a bucket', () => {
  const get = async (object: string): Promise<string> => (await s3.request(`models/city/${object}`)).text()

  /** Runs `meanwhile` just before the first upload of `file`. */
  function interruptAt(file: string, meanwhile: () => Promise<unknown>): Send {
    let interruption: Promise<unknown> | undefined
    return async (url, request) => {
      if (request.method === 'PUT' && url.endsWith(file)) await (interruption ??= meanwhile())
      return createSend({})(url, request)
    }
  }

  it.each(['manifest.dsse.json', 'model.onnx'])(
    'gives a version to one of two hubs that race at %s',
    async (file) => {
      const name = `race-${file}`
      const version = (model: string) => ({
        ...aVersion(name, 1, model),
        tflite: content(`tflite of ${model}`),
      })
      const send = interruptAt(file, async () => hub().exportVersion('s3://models', version('fast'), signal))
      await expect(hub({ send }).exportVersion('s3://models', version('slow'), signal)).rejects.toMatchObject(
        { reason: 'VersionTaken' },
      )
      const files = ['model.onnx', 'model.tflite', 'manifest.dsse.json'].map(async (each) =>
        get(`${name}/1/${each}`),
      )
      expect(await Promise.all(files)).toEqual(['fast', 'tflite of fast', 'manifest of fast'])
    },
  )

  it('never replaces a pointer with an earlier one, and restores a deleted one', async () => {
    const options = { signingKey: KEYS.privateKey, lastSequence: 0, mayLower: true }
    const point = async (version: number, changes: TestExporterOptions = {}, lastSequence = 0) =>
      hub(changes).movePointer(
        's3://models',
        aVersion('pointer', version),
        { ...options, lastSequence },
        signal,
      )
    await point(1)
    const send = interruptAt('current.dsse.json', async () => point(2, {}, NOW + 100))
    expect(await point(3, { send })).toBe(NOW + 102)
    await s3.request('models/city/pointer/current.dsse.json', { method: 'DELETE' })
    await point(3, {}, NOW + 102)
    const restored = verifyPointer(Buffer.from(await get('pointer/current.dsse.json')), [KEYS.publicKey])
    expect(restored).toMatchObject({ version: 3, sequence: NOW + 103 })
  })

  it('recognizes its model, and no other, in a copy without metadata', async () => {
    const model = 'm'.repeat(5_000_000)
    const version = { ...aVersion('copied', 1), model: content(model) }
    await s3.put('models/city/copied/1/model.onnx', Buffer.from(`${model.slice(1)}x`))
    await expect(hub().exportVersion('s3://models', version, signal)).rejects.toMatchObject({
      reason: 'VersionTaken',
    })
    await s3.put('models/city/copied/1/model.onnx', Buffer.from(model))
    expect(await hub().exportVersion('s3://models', version, signal)).toBe(
      's3://models/city/copied/1/model.onnx',
    )
  })

  it('reports a wrong key as such', async () => {
    const variables = { ...s3.variables, AWS_SECRET_ACCESS_KEY: 'wrong' }
    await expect(
      hub({ variables }).exportVersion('s3://models', aVersion('wrong', 1), signal),
    ).rejects.toThrow('403 SignatureDoesNotMatch: check the keys in the Secret')
  })

  it.each(["a b+c=d&e?f#g%2F(1)*!'.onnx", 'größe/模型 😀~'])(
    'signs and reads a range of the key %s',
    async (key) => {
      await s3.put(`models/${key.split('/').map(encodeURIComponent).join('/')}`, Buffer.from('the model'))
      const settings = parseS3Variables(s3.variables)
      const bucket = new S3Bucket({ name: 'models', settings, fetch: createFetch({}), now: () => Date.now() })
      expect(await text((await bucket.openObject(key, { range: 'bytes=4-' }, signal)).body)).toBe('model')
    },
  )
})
