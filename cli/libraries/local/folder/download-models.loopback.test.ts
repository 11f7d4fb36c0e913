import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { createFetch } from '#federation/storage/http/client.ts'
import { reply, startFileServer } from '#federation/storage/http/testing/file-server.ts'
import { computeDigest } from '#util/digest.ts'
import { readCampaignFolder } from './campaign-folder.ts'
import { downloadModels } from './download-models.ts'

const server = await startFileServer()
afterAll(() => server.close())
const digestOf = (text: string): string => computeDigest(Buffer.from(text))

let dir: string
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'download-models-'))
  server.answer(reply(200, {}, 'remote'))
  await writeFile(join(dir, 'model.onnx'), 'local')
  return () => rm(dir, { recursive: true })
})

/** Returns the content of the file that a local run would use. */
async function resolve(source: object | undefined, variables: Record<string, string> = {}): Promise<string> {
  const spec = { source, serving: { nodeSelector: {} } }
  const model = {
    apiVersion: 'tributary.dev/v1alpha1',
    kind: 'EdgeModel',
    metadata: { name: 'digits' },
    spec,
  }
  await writeFile(join(dir, 'model.yaml'), JSON.stringify(model))
  const environment = { HOME: dir, HF_ENDPOINT: server.origin, AWS_ENDPOINT_URL: server.origin, ...variables }
  const { models, downloads } = await downloadModels(await readCampaignFolder(dir, { serve: true }), {
    dir,
    environment,
    fetch: createFetch({}),
    now: () => 0,
    print: () => undefined,
    signal: new AbortController().signal,
  })
  return readFile(downloads.get(models[0]?.spec.source?.storageUri ?? '') ?? '', 'utf8')
}

it.each<[object, Record<string, string>, RegExp]>([
  [{ storageUri: 'hf://a/b/model.onnx' }, { HF_TOKEN: 'token' }, /^Bearer token$/],
  [
    { storageUri: 's3://models/model.onnx' },
    { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'x' },
    /Credential=key/,
  ],
  [
    { storageUri: `${server.origin}/other.onnx`, digest: digestOf('remote') },
    { TRIBUTARY_HTTPS_CREDENTIALS: `other.example=a:b\n127.0.0.1:${server.port}=Bearer a=` },
    /^Bearer a=$/,
  ],
])("downloads %j with the user's credentials", async (source, variables, authorization) => {
  expect(await resolve(source, variables)).toBe('remote')
  expect(server.requests.at(-1)?.headers.authorization).toMatch(authorization)
})

it.each([
  { source: { storageUri: 'hf://a/b/model.onnx', digest: digestOf('local') } },
  { source: { storageUri: 'edgemodel://staging/digits:3' } },
  { source: undefined },
])("uses the folder's file for the source $source", async ({ source }) => {
  expect(await resolve(source)).toBe('local')
  expect(server.requests).toEqual([])
})

it('names the file that a model without a source needs', async () => {
  await rm(join(dir, 'model.onnx'))
  await expect(resolve(undefined)).rejects.toThrow(
    'is not set, so a local run needs digits.onnx or model.onnx',
  )
})

it('names the variable for missing credentials', async () => {
  server.answer(reply(401))
  await expect(resolve({ storageUri: 'hf://a/b/model.onnx' })).rejects.toThrow('the variable HF_TOKEN')
})
