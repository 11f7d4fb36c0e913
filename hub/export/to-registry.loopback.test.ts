// Exports versions to a real registry: Debian's build of Distribution, which has no referrers API.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'
import { computeDigest } from '#lib/digest.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { createSend } from '#federation/storage/http/client.ts'
import { bytesContent } from './exported-version.ts'
import { createExporter } from './exporter.ts'

const SIGNED = '{"payload":"the manifest"}'

let dir: string
let host: string
let registry: ChildProcess
beforeAll(async () => {
  const program = join(await ensureUnpackedPackage('docker-registry'), 'usr/bin/docker-registry')
  dir = await mkdtemp(join(tmpdir(), 'registry-'))
  host = `127.0.0.1:${await findStablePort()}`
  const settings = { version: 0.1, storage: { filesystem: { rootdirectory: dir } }, http: { addr: host } }
  await writeFile(join(dir, 'config.yml'), JSON.stringify(settings))
  registry = spawn(program, ['serve', join(dir, 'config.yml')], { stdio: 'ignore' })
})
afterAll(async () => {
  registry.kill('SIGKILL')
  await once(registry, 'exit')
  await rm(dir, { recursive: true })
})

async function exportModel(model: string): Promise<string> {
  const credentials = {
    registry: async () =>
      Promise.resolve({ origin: `http://${host}`, login: undefined, isAllowed: () => true }),
    bucket: async () => Promise.reject(new Error('no bucket credentials')),
  }
  const contents = { model: bytesContent(Buffer.from(model)), manifest: bytesContent(Buffer.from(SIGNED)) }
  const version = { namespace: 'city', name: 'digits', version: 5, createdMs: 0, ...contents }
  const copy = createExporter({ credentials, send: createSend({}), now: () => 0 })
  return await copy(`oci://${host}/models`, version, new AbortController().signal)
}

async function pull(path: string): Promise<string> {
  const accept = 'application/vnd.oci.image.manifest.v1+json, application/vnd.oci.image.index.v1+json'
  return await (await fetch(`http://${host}/v2/models/city/digits/${path}`, { headers: { accept } })).text()
}

const firstDigest = (text: string, list: 'layers' | 'manifests'): string =>
  (JSON.parse(text) as Record<string, { digest: string }[]>)[list]?.[0]?.digest ?? ''

it('exports a tagged model with its signed manifest and never overwrites the tag', async () => {
  await expect.poll(async () => (await fetch(`http://${host}/v2/`)).status).toBe(200)
  expect(await exportModel('the model')).toBe(`${host}/models/city/digits:v5`)
  await exportModel('the model')
  await expect(exportModel('another')).rejects.toMatchObject({ reason: 'VersionTaken' })

  const model = await pull('manifests/v5')
  expect(await pull(`blobs/${firstDigest(model, 'layers')}`)).toBe('the model')
  const referrers = await pull(`manifests/${computeDigest(Buffer.from(model)).replace(':', '-')}`)
  const signature = await pull(`manifests/${firstDigest(referrers, 'manifests')}`)
  expect(await pull(`blobs/${firstDigest(signature, 'layers')}`)).toBe(SIGNED)
})
