import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { mountedCredentials } from './credentials.ts'

let dir: string
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'credentials-'))
  await Promise.all(['registries', 's3'].map((name) => mkdir(join(dir, name))))
})
afterEach(async () => rm(dir, { recursive: true }))

const name = async (auths: unknown): Promise<void> =>
  writeFile(join(dir, 'registries', '.dockerconfigjson'), JSON.stringify({ auths }))

it('rereads the registry credentials on every call', async () => {
  const credentials = mountedCredentials(dir)
  expect((await credentials.registries()).entries).toEqual([])
  await name({ 'registry.example': {} })
  expect((await credentials.registries()).entries).toMatchObject([
    { host: 'registry.example', login: undefined },
  ])
})

it('does not quote malformed registry credentials', async () => {
  await writeFile(join(dir, 'registries', '.dockerconfigjson'), 'password')
  await expect(mountedCredentials(dir).registries()).rejects.toThrow(
    /^the Secret in hub.publish.registrySecret is not valid JSON$/,
  )
})

it('reads the bucket credentials from the mounted Secret', async () => {
  const credentials = mountedCredentials(dir)
  expect((await credentials.s3()).keys).toBeUndefined()
  await writeFile(join(dir, 's3', 'AWS_ACCESS_KEY_ID'), 'key\n')
  await writeFile(join(dir, 's3', 'AWS_SECRET_ACCESS_KEY'), 'secret')
  expect(await credentials.s3()).toEqual({
    region: 'us-east-1',
    keys: { accessKeyId: 'key', secretAccessKey: 'secret' },
  })
  await writeFile(join(dir, 's3', 'AWS_ENDPOINT_URL'), 'http://s3.example:7070')
  expect(await credentials.s3()).toMatchObject({ endpoint: 'http://s3.example:7070' })
})
