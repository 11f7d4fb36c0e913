import { expect, it } from 'vitest'
import { findEntry, isListed, parseDockerConfig } from './docker-config.ts'

const parse = (auths: object) => parseDockerConfig(JSON.stringify({ auths }), 'the config')

it.each([
  { address: 'registry.example', origin: 'https://registry.example' },
  { address: 'https://registry.example/v2/', origin: 'https://registry.example' },
  { address: 'http://registry.example', origin: 'http://registry.example' },
  { address: 'registry.example/models', origin: 'https://registry.example' },
])('finds the credentials of the entry $address', ({ address, origin }) => {
  const config = parse({ [address]: { username: 'hub', password: 'secret' } })
  const login = Buffer.from('hub:secret').toString('base64')
  expect(findEntry(config, 'registry.example', 'models/city/digits')).toMatchObject({ origin, login })
  expect(findEntry(config, 'registry.example:5000', 'models/city/digits')).toBeUndefined()
  expect(isListed(config, `${origin}/v2/`)).toBe(true)
  expect(isListed(config, 'https://elsewhere.example/')).toBe(false)
})

it('prefers the entry with the longest matching path', () => {
  const config = parse({ 'registry.example': { auth: 'all' }, 'registry.example/models': { auth: 'models' } })
  expect(findEntry(config, 'registry.example', 'models/city/digits')?.login).toBe('models')
  expect(findEntry(config, 'registry.example', 'models-of-others/city/digits')?.login).toBe('all')
})

it("treats Docker Hub's names as one, and lists its token service", () => {
  const config = parse({ 'https://index.docker.io/v1/': { auth: 'hub' } })
  expect(findEntry(config, 'docker.io', 'a/b')).toMatchObject({
    origin: 'https://registry-1.docker.io',
    login: 'hub',
  })
  expect(isListed(config, 'https://auth.docker.io/token')).toBe(true)
})
