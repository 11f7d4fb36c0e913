// Downloads from a real registry, a real S3 server and HTTPS servers, as the hub does for two namespaces.
import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { startRegistry } from '#e2e/storage/registry.ts'
import { startS3Server } from '#e2e/storage/s3-server.ts'
import { writeTrustedCertificate } from '#e2e/storage/server-process.ts'
import { bytesContent } from '#federation/storage/content.ts'
import { createFetch } from '#federation/storage/http/client.ts'
import { reply, serveFile, startFileServer } from '#federation/storage/http/testing/file-server.ts'
import { parseDockerConfig } from '#federation/storage/oci/docker-config.ts'
import { IMAGE_INDEX, IMAGE_MANIFEST, OciRepository } from '#federation/storage/oci/repository.ts'
import { computeDigest, digestHex } from '#util/digest.ts'
import { createTestExporter } from '../export/testing/real-exporter.ts'
import { DownloadDirectory } from './download-directory.ts'
import { createRemoteSource, type RemoteSourceOptions } from './remote-source.ts'

const MODEL = randomBytes(1_000_000)
const DIGEST = computeDigest(MODEL)
const { signal } = new AbortController()
const certificateDir = await mkdtemp(join(tmpdir(), 'sources-'))
const tls = await writeTrustedCertificate(certificateDir, '127.0.0.1')
const server = await startFileServer(tls)
const cdn = await startFileServer(tls)
const [registry, s3] = await Promise.all([startRegistry({ auth: 'token' }), startS3Server()])
afterAll(async () => {
  for (const each of [server, cdn]) each.close()
  await Promise.all([registry.remove(), s3.remove(), rm(certificateDir, { recursive: true })])
})

let dir: string
/** By NAMESPACE/NAME. */
let secrets: Record<string, Record<string, string>>
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'sources-'))
  secrets = {}
  return () => rm(dir, { recursive: true })
})

interface Load extends Partial<RemoteSourceOptions> {
  readonly namespace?: string
  readonly digest?: string
}

/** Each call has a new source, as after a restart. */
async function load(storageUri: string, { namespace = 'city', digest = '', ...options }: Load = {}) {
  const source = createRemoteSource({
    directory: await DownloadDirectory.open(join(dir, 'downloads')),
    fetch: createFetch({}),
    allowedSources: ['*'],
    now: () => Date.now(),
    readSecret: async (...names) => {
      const entries = Object.entries(secrets[names.join('/')] ?? {})
      const data = Object.fromEntries(entries.map(([key, value]) => [key, btoa(`${value}\n`)]))
      return Promise.resolve(entries.length > 0 ? data : undefined)
    },
    ...options,
  })
  let reference: string | undefined
  const onResolved = (resolved: string) => void (reference = resolved)
  const bytes = await buffer(source.load({ storageUri, namespace, digest, signal, onResolved }))
  return { digest: computeDigest(bytes), reference }
}

const failure = (name: string) => (reason: string, says: string) => ({
  name,
  reason,
  message: expect.stringContaining(says) as string,
})
const retried = failure('SourceUnreachableError')
const rejected = failure('ModelRefused')
const listAuthorizations = ({ requests }: typeof server) =>
  requests.map(({ headers }) => headers.authorization)

describe('https://', () => {
  const uri = `${server.origin}/model.onnx?signature=SECRET`
  const loadFile = async (options: Load = {}) => load(uri, { digest: DIGEST, ...options })

  it.each([
    { credential: 'Bearer token', header: 'Bearer token' },
    { credential: 'user:pass word', header: `Basic ${btoa('user:pass word')}` },
  ])('sends $credential to its host, and not to the target of a redirect', async ({ credential, header }) => {
    secrets['city/tributary-source-https'] = { [`127.0.0.1_${server.port}`]: credential }
    server.answer(reply(302, { location: `${cdn.origin}/file` }))
    cdn.answer(serveFile(MODEL))
    expect(await loadFile()).toEqual({ digest: DIGEST })
    await loadFile({ namespace: 'other' })
    await load(`${cdn.origin}/file`, { digest: DIGEST })
    expect(listAuthorizations(server)).toEqual([header, undefined])
    expect(listAuthorizations(cdn)).toEqual([undefined, undefined, undefined])
    expect(await readdir(join(dir, 'downloads'))).toEqual([])
  })

  it('checks the target of a redirect before it sends a request', async () => {
    server.answer(reply(302, { location: `${cdn.origin}/file` }))
    cdn.answer(serveFile(MODEL))
    await expect(loadFile({ allowedSources: [server.origin] })).rejects.toMatchObject(
      retried('SourceNotAllowed', `${cdn.origin} is denied`),
    )
    expect(cdn.requests).toEqual([])
  })

  it('resumes after a restart, but only for the same namespace', async () => {
    server.answer(serveFile(MODEL, { cutAfter: 400_000 }), reply(503), serveFile(MODEL))
    await expect(loadFile()).rejects.toMatchObject(retried('DownloadFailed', 'status 503'))
    await loadFile({ namespace: 'other' })
    expect(await loadFile()).toEqual({ digest: DIGEST })
    expect(server.requests.map(({ headers }) => headers.range !== undefined)).toEqual([
      false,
      true,
      false,
      true,
    ])
  })

  it.each([
    [reply(401), retried('AccessDenied', `127.0.0.1_${server.port} to Secret city/tributary-source-https`)],
    [reply(404), retried('NotFound', 'check spec.source.storageUri')],
    [reply(200, {}, '\n<!DOCTYPE html>\n<title>Sign in'), retried('NotAModel', 'HTML page')],
    [reply(200, {}, 'version https://git-lfs.github.com/spec/v1\n'), retried('NotAModel', 'Git LFS pointer')],
    [reply(200), retried('NotAModel', 'not its directory')],
    [reply(200, {}, 'another file'), rejected('DigestMismatch', `expected ${DIGEST}`)],
    [serveFile(Buffer.alloc(2_000_000)), rejected('ModelTooLarge', '1000000 bytes')],
  ])('explains failure %# without the query', async (answer, expected) => {
    server.answer(answer)
    const error = await loadFile({ maximumBytes: MODEL.length }).catch((thrown: unknown) => thrown)
    expect(error).toMatchObject(expected)
    expect(String(error)).not.toContain('SECRET')
  })

  it('reports a malformed credential without quoting it', async () => {
    secrets['city/tributary-source-https'] = { [`127.0.0.1_${server.port}`]: 'SECRET' }
    const error = await loadFile().catch((thrown: unknown) => thrown)
    expect(error).toMatchObject(retried('CredentialsInvalid', 'correct Secret city/tributary-source-https'))
    expect(String(error)).not.toContain('SECRET')
  })
})

describe('hf://', () => {
  const COMMIT = 'c'.repeat(40)
  const toCdn = {
    location: `${cdn.origin}/blob`,
    'x-repo-commit': COMMIT,
    'x-linked-etag': `"${digestHex(DIGEST)}"`,
  }
  beforeEach(() => {
    secrets['city/tributary-source-huggingface'] = { HF_ENDPOINT: `${server.origin}/`, HF_TOKEN: 'hf_token' }
  })

  it.each([
    { revision: '', inUrl: 'main' },
    { revision: ':refs/pr/3', inUrl: 'refs%2Fpr%2F3' },
    { revision: ':team%2Fnext', inUrl: 'team%2Fnext' },
  ])('pins the revision $inUrl to its commit', async ({ revision, inUrl }) => {
    server.answer(reply(302, toCdn))
    cdn.answer(serveFile(MODEL))
    expect(await load(`hf://a/b${revision}/onnx/my model.onnx`)).toEqual({
      digest: DIGEST,
      reference: `hf://a/b:${COMMIT}/onnx/my model.onnx`,
    })
    expect(server.requests.map(({ url }) => url)).toEqual(
      [inUrl, COMMIT].map((each) => `/a/b/resolve/${each}/onnx/my%20model.onnx`),
    )
    expect([...listAuthorizations(server), ...listAuthorizations(cdn)]).toEqual([
      'Bearer hf_token',
      'Bearer hf_token',
      undefined,
    ])
  })

  it('finds the commit on a mirror that redirects to its own storage', async () => {
    server.answer(reply(302, { ...toCdn, location: '/blob' }), serveFile(MODEL))
    expect(await load('hf://a/b/m')).toEqual({ digest: DIGEST, reference: `hf://a/b:${COMMIT}/m` })
  })

  it('resumes from a mirror that has an ETag only in its response to HEAD', async () => {
    const head = reply(200, { 'x-repo-commit': COMMIT, etag: toCdn['x-linked-etag'] })
    server.answer(head, serveFile(MODEL, { cutAfter: 400_000 }), serveFile(MODEL))
    expect(await load('hf://a/b/m')).toMatchObject({ digest: DIGEST })
    expect(server.requests.map(({ headers }) => headers.range !== undefined)).toEqual([false, false, true])
  })

  it('retries if the file does not have the digest that the hub declares', async () => {
    server.answer(reply(302, toCdn))
    cdn.answer(reply(200, {}, 'damaged'))
    await expect(load('hf://a/b/m')).rejects.toMatchObject(retried('DownloadFailed', `expected ${DIGEST}`))
  })

  it.each([
    [403, 'GatedRepo', retried('AccessDenied', 'a/b is gated')],
    [401, 'RepoNotFound', retried('AccessDenied', 'does not exist, or is private')],
    [404, 'RevisionNotFound', retried('NotFound', 'has no revision main')],
    [404, 'EntryNotFound', retried('NotFound', 'has no file m')],
  ])('explains %i %s', async (status, code, expected) => {
    server.answer(reply(status, { 'x-error-code': code }))
    await expect(load('hf://a/b/m')).rejects.toMatchObject(expected)
  })

  it('rejects a path that leaves the repository', async () => {
    await expect(load('hf://a/b/../../../api/x')).rejects.toMatchObject(
      rejected('StorageUriUnsupported', '..'),
    )
  })
})

describe('oci://', () => {
  const at = (name: string): string => `${registry.host}/${name}`
  beforeEach(async () => {
    secrets['city/tributary-source-registry'] = { '.dockerconfigjson': registry.dockerConfig }
    await mkdir(join(dir, 'saved'))
    for (const name of ['model.onnx', 'saved/model.onnx']) await writeFile(join(dir, name), MODEL)
    await writeFile(join(dir, 'notes.txt'), 'notes')
  })

  it('takes a file from oras by tag or digest, only with the credentials of the own namespace', async () => {
    await registry.oras(['push', at('team/model:v1'), 'model.onnx'], dir)
    const reference = `oci://${at('team/model')}@${(await registry.oras(['resolve', at('team/model:v1')], dir)).trim()}`
    expect(await load(`oci://${at('team/model:v1')}`)).toEqual({ digest: DIGEST, reference })
    await registry.oras(['push', at('team/model:v1'), 'notes.txt'], dir)
    expect(await load(reference)).toEqual({ digest: DIGEST, reference })
    await expect(load(reference, { namespace: 'other', digest: DIGEST })).rejects.toMatchObject(
      retried('AccessDenied', 'put credentials in Secret other/tributary-source-registry'),
    )
    await expect(load(reference, { readSecret: undefined })).rejects.toMatchObject(
      retried('AccessDenied', 'hub.sourceSecrets'),
    )
  })

  it('takes a public file anonymously, if the token service is allowed too', async () => {
    await registry.oras(['push', at('public/model:v1'), 'model.onnx'], dir)
    const uri = `oci://${at('public/model:v1')}`
    expect(await load(uri, { namespace: 'other' })).toMatchObject({ digest: DIGEST })
    await expect(load(uri, { allowedSources: [registry.origin] })).rejects.toMatchObject({
      reason: 'SourceNotAllowed',
    })
    await expect(load(`${uri}0`)).rejects.toMatchObject(retried('NotFound', 'no manifest v10'))
  })

  it.each([false, true])(
    "takes the ONNX file of Tributary's own export (with a .tflite: %s)",
    async (hasTflite) => {
      const content = (text: string) => bytesContent(Buffer.from(text))
      const version = hasTflite ? 2 : 1
      await createTestExporter({ dockerConfig: registry.dockerConfig }).exportVersion(
        `oci://${at('exports')}`,
        {
          namespace: 'city',
          name: 'digits',
          version,
          createdMs: 0,
          model: bytesContent(MODEL),
          manifest: content('{}'),
          ...(hasTflite && { tflite: content('lite') }),
        },
        signal,
      )
      expect(await load(`oci://${at('exports/city/digits')}:v${version}`)).toMatchObject({ digest: DIGEST })
    },
  )

  it('follows an index with one manifest', async () => {
    await registry.oras(['push', at('team/indexed:file'), 'model.onnx'], dir)
    const config = parseDockerConfig(registry.dockerConfig, 'the config')
    const repository = new OciRepository({
      host: registry.host,
      name: 'team/indexed',
      fetch: createFetch({}),
      config,
      push: true,
    })
    const { digest, size } = bytesContent((await repository.getManifest('file', signal)) ?? Buffer.of())
    const index = {
      schemaVersion: 2,
      mediaType: IMAGE_INDEX,
      manifests: [{ mediaType: IMAGE_MANIFEST, digest, size }],
    }
    await repository.putManifest('v1', bytesContent(Buffer.from(JSON.stringify(index))), IMAGE_INDEX, signal)
    expect(await load(`oci://${at('team/indexed:v1')}`)).toEqual({
      digest: DIGEST,
      reference: `oci://${at('team/indexed')}@${digest}`,
    })
  })

  it.each([
    { files: ['model.onnx', 'notes.txt'], says: '2 files ("model.onnx", "notes.txt")' },
    { files: ['saved'], says: '"saved" is an archive' },
  ])('rejects an artifact of $files', async ({ files, says }) => {
    await registry.oras(['push', at('team/wrong:v1'), ...files], dir)
    await expect(load(`oci://${at('team/wrong:v1')}`)).rejects.toMatchObject(
      rejected('ArtifactUnsupported', says),
    )
  })
})

describe('s3://', () => {
  const { AWS_ENDPOINT_URL } = s3.variables
  beforeEach(() => {
    secrets['city/tributary-source-s3'] = s3.variables
    secrets['other/tributary-source-s3'] = { AWS_ENDPOINT_URL }
  })

  it('takes an object only with the credentials of the own namespace', async () => {
    const key = 'run=1/my model+ü.onnx'
    await s3.put(`models/${key.split('/').map(encodeURIComponent).join('/')}`, MODEL)
    expect(await load(`s3://models/${key}`)).toEqual({ digest: DIGEST })
    await expect(load(`s3://models/${key}`, { namespace: 'other', digest: DIGEST })).rejects.toMatchObject(
      retried('AccessDenied', 'Secret other/tributary-source-s3'),
    )
    await expect(load('s3://models/absent')).rejects.toMatchObject(retried('NotFound', 'NoSuchKey'))
  })

  it('takes a public object without keys', async () => {
    await s3.put('public/model.onnx', MODEL)
    expect(await load('s3://public/model.onnx', { namespace: 'other' })).toEqual({ digest: DIGEST })
  })

  it.each([false, true])('resumes without joining two objects (replaced: %s)', async (isReplaced) => {
    await s3.put('models/moving', isReplaced ? randomBytes(MODEL.length) : MODEL)
    const statuses: number[] = []
    const fetch: RemoteSourceOptions['fetch'] = async (url, request) => {
      if (statuses.length === 1 && isReplaced) await s3.put('models/moving', MODEL)
      const response = await createFetch({})(url, request)
      if (statuses.push(response.status) > 1) return response
      const start = (await buffer(response.body)).subarray(0, 400_000)
      return { ...response, body: Readable.from(breakAfter(start), { highWaterMark: 0 }) }
    }
    expect(await load('s3://models/moving', { fetch })).toEqual({ digest: DIGEST })
    expect(statuses.at(-1)).toBe(isReplaced ? 200 : 206)
  })

  it.each([
    { name: 'an endpoint outside the list', endpoint: AWS_ENDPOINT_URL, allowedSources: [server.origin] },
    {
      name: 'plain HTTP under *',
      endpoint: AWS_ENDPOINT_URL.replace('https', 'http'),
      allowedSources: ['*'],
    },
  ])('denies $name', async ({ endpoint, allowedSources }) => {
    secrets['city/tributary-source-s3'] = { ...s3.variables, AWS_ENDPOINT_URL: endpoint }
    await expect(load('s3://models/a', { allowedSources })).rejects.toMatchObject(
      retried('SourceNotAllowed', `${endpoint} is denied`),
    )
  })
})

async function* breakAfter(bytes: Uint8Array): AsyncIterable<Uint8Array> {
  yield bytes
  await Promise.reject(new Error('connection reset'))
}
