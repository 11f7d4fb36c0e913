// Exports of the model city/traffic in a real registry or S3 server, written by the hub's exporter.
import { readFile } from 'node:fs/promises'
import { KEYS, type Published } from '#edge-agent/testing/published-models.ts'
import { bytesContent } from '#federation/storage/content.ts'
import { POINTER_FILE, POINTER_TAG } from '#federation/storage/export-layout.ts'
import { createTestExporter, type TestExporterOptions } from '#hub/export/testing/real-exporter.ts'
import { REGISTRY_USER, startRegistry } from '../storage/registry.ts'
import { startS3Server } from '../storage/s3-server.ts'

const MODEL_PATH = 'models/city/traffic'
const MANIFEST_TYPE = 'application/vnd.oci.image.manifest.v1+json'

export interface TestExport extends AsyncDisposable {
  /** The source for `tributary serve`. */
  readonly source: string
  /** The files that a device needs, by name. */
  readonly files: Readonly<Record<string, string>>
  /** The device's variables, if those files are in `dir`. */
  readonly getEnvironment: (dir: string) => Record<string, string>
  /** Exports the version and points to it. Returns the pointer's sequence. */
  readonly pointTo: (version: Published) => Promise<number>
  /** Copies the stored pointer, and returns a function that puts it back. */
  readonly savePointer: () => Promise<() => Promise<void>>
  readonly kill: () => Promise<void>
  readonly launch: () => Promise<void>
}

/** Needs a password, and has a private CA. */
export async function exportToRegistry(): Promise<TestExport> {
  const registry = await startRegistry()
  const { host, origin, dockerConfig, caFile } = registry
  const login = Buffer.from(`${REGISTRY_USER.username}:${REGISTRY_USER.password}`).toString('base64')
  const headers = { authorization: `Basic ${login}`, accept: MANIFEST_TYPE, 'content-type': MANIFEST_TYPE }
  const url = `${origin}/v2/${MODEL_PATH}/manifests/${POINTER_TAG}`
  return {
    source: `oci://${host}/${MODEL_PATH}`,
    files: { 'ca.pem': await readFile(caFile, 'utf8'), 'config.json': dockerConfig },
    getEnvironment: (dir) => ({ NODE_EXTRA_CA_CERTS: `${dir}/ca.pem`, DOCKER_CONFIG: dir }),
    pointTo: createPointerMover(`oci://${host}/models`, { dockerConfig }),
    savePointer: async () => await save(async (init) => await fetch(url, { ...init, headers })),
    kill: async () => await registry.kill(),
    launch: async () => await registry.launch(),
    [Symbol.asyncDispose]: async () => await registry.remove(),
  }
}

export async function exportToBucket(): Promise<TestExport> {
  const server = await startS3Server()
  const { variables, caFile } = server
  return {
    source: `s3://${MODEL_PATH}`,
    files: { 'ca.pem': await readFile(caFile, 'utf8') },
    getEnvironment: (dir) => ({ ...variables, SSL_CERT_FILE: `${dir}/ca.pem` }),
    pointTo: createPointerMover('s3://models', { variables }),
    savePointer: async () =>
      await save(async (init) => await server.request(`${MODEL_PATH}/${POINTER_FILE}`, init)),
    kill: async () => await server.kill(),
    launch: async () => await server.launch(),
    [Symbol.asyncDispose]: async () => await server.remove(),
  }
}

function createPointerMover(storageUri: string, options: TestExporterOptions): TestExport['pointTo'] {
  const exporter = createTestExporter(options)
  const pointer = { signingKey: KEYS.privateKey, lastSequence: 0, mayLower: true }
  return async ({ manifest: { namespace, name, version, format, created }, model, envelope }) => {
    const files = { model: bytesContent(model), manifest: bytesContent(envelope) }
    const exported = { namespace, name, version, format, createdMs: Date.parse(created), ...files }
    return await exporter.movePointer(storageUri, exported, pointer, AbortSignal.timeout(180_000))
  }
}

async function save(request: (init: RequestInit) => Promise<Response>): Promise<() => Promise<void>> {
  const send = async (init: RequestInit): Promise<ArrayBuffer> => {
    const response = await request(init)
    if (!response.ok) throw new Error(`${response.url}: status ${response.status}: ${await response.text()}`)
    return await response.arrayBuffer()
  }
  const body = await send({})
  return async () => {
    await send({ method: 'PUT', body })
  }
}
