import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { mountedCredentials } from './credentials.ts'

let dir: string
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'credentials-'))
  await Promise.all(['registries', 's3'].map((name) => mkdir(join(dir, name))))
})
afterEach(async () => rm(dir, { recursive: true }))

const name = async (auths: unknown): Promise<void> =>
  writeFile(join(dir, 'registries', '.dockerconfigjson'), JSON.stringify({ auths }))

describe('registry credentials', () => {
  it.each([
    { address: 'registry.example', origin: 'https://registry.example' },
    { address: 'https://registry.example/v2/', origin: 'https://registry.example' },
    { address: 'http://registry.example', origin: 'http://registry.example' },
    { address: 'registry.example/models', origin: 'https://registry.example' },
  ])('are found for a Docker config entry (address: $address)', async ({ address, origin }) => {
    await name({ [address]: { username: 'hub', password: 'secret' } })
    const found = await mountedCredentials(dir).registry('registry.example', 'models/city/digits')
    expect(found).toMatchObject({ origin, login: Buffer.from('hub:secret').toString('base64') })
    expect(found.isAllowed(`${origin}/v2/`)).toBe(true)
    expect(found.isAllowed('https://elsewhere.example/')).toBe(false)
  })

  it('come from the entry with the longest matching path', async () => {
    await name({ 'registry.example': { auth: 'all' }, 'registry.example/models': { auth: 'models' } })
    const credentials = mountedCredentials(dir)
    expect((await credentials.registry('registry.example', 'models/city/digits')).login).toBe('models')
    expect((await credentials.registry('registry.example', 'models-of-others/city/digits')).login).toBe('all')
  })

  it('are reread on every call', async () => {
    const credentials = mountedCredentials(dir)
    await expect(credentials.registry('registry.example', 'a')).rejects.toThrow(
      'hub.publish.registrySecret has no entry for registry.example: add',
    )
    await name({ 'registry.example': {} })
    expect((await credentials.registry('registry.example', 'a')).login).toBeUndefined()
  })

  it('are not quoted in the error when they are malformed', async () => {
    await writeFile(join(dir, 'registries', '.dockerconfigjson'), 'password')
    const found = mountedCredentials(dir).registry('registry.example', 'a')
    await expect(found).rejects.toThrow(
      /is not of type dockerconfigjson: create it with kubectl create secret/,
    )
    await expect(found).rejects.not.toThrow(/password/)
  })
})

describe('bucket credentials', () => {
  it('are read from the mounted Secret', async () => {
    const credentials = mountedCredentials(dir)
    await expect(credentials.bucket()).rejects.toMatchObject({ reason: 'CredentialsMissing' })
    await writeFile(join(dir, 's3', 'AWS_ACCESS_KEY_ID'), 'key\n')
    await writeFile(join(dir, 's3', 'AWS_SECRET_ACCESS_KEY'), 'secret')
    const aws = { endpoint: 'https://s3.us-east-1.amazonaws.com', region: 'us-east-1' }
    expect(await credentials.bucket()).toMatchObject({
      ...aws,
      accessKeyId: 'key',
      secretAccessKey: 'secret',
    })
    await writeFile(join(dir, 's3', 'AWS_ENDPOINT_URL'), 'http://s3.example:7070')
    expect(await credentials.bucket()).toMatchObject({ endpoint: 'http://s3.example:7070' })
  })
})
