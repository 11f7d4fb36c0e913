// What the real registry in hub/export's tests cannot show: other hosts, and registries that misbehave.
import { PassThrough, Readable } from 'node:stream'
import { expect, it } from 'vitest'
import { computeDigest } from '#util/digest.ts'
import type { Fetch } from '../http/client.ts'
import { parseDockerConfig } from './docker-config.ts'
import { OciRepository } from './repository.ts'

const { signal } = new AbortController()
const DIGEST = computeDigest(Buffer.from('expected'))

interface Reply {
  readonly status?: number
  readonly headers?: Record<string, string>
  readonly body?: string
}

const challenge = (realm: string): Reply => ({
  status: 401,
  headers: { 'www-authenticate': `Bearer realm="${realm}",service=registry` },
})

function script(replies: Reply[], config: object, host = 'registry.example') {
  const requests: string[] = []
  const fetch: Fetch = async (url, { headers, body: write }) => {
    const sent = new PassThrough()
    await write?.(sent)
    requests.push([url, headers?.['authorization'], sent.read() as Buffer | null].filter(Boolean).join(' '))
    const { status = 200, headers: replied = {}, body = '' } = replies.shift() ?? {}
    return { url, status, headers: replied, body: Readable.from([Buffer.from(body)]) }
  }
  const parsed = parseDockerConfig(JSON.stringify(config), 'the config')
  return { repository: new OciRepository({ host, name: 'digits', fetch, config: parsed }), requests }
}

it("reads from Docker Hub's library with a token for pulling, which the storage backend does not get", async () => {
  const replies = [
    challenge('https://auth.docker.io/token'),
    { body: '{"token":"T"}' },
    { status: 307, headers: { location: 'https://backend.example/data' } },
  ]
  const { repository, requests } = script(replies, { auths: { 'docker.io': { auth: 'L' } } }, 'docker.io')
  await repository.openBlob(DIGEST, {}, signal)
  expect(requests.slice(1)).toEqual([
    'https://auth.docker.io/token?service=registry&scope=repository%3Alibrary%2Fdigits%3Apull Basic L',
    `https://registry-1.docker.io/v2/library/digits/blobs/${DIGEST} Bearer T`,
    'https://backend.example/data',
  ])
})

it("does not answer another host's challenge with the registry's password", async () => {
  const replies = [
    { status: 307, headers: { location: 'https://other.example/v2/x' } },
    challenge('https://other.example/token'),
    { body: '{"token":"T"}' },
  ]
  const { repository, requests } = script(replies, { auths: { 'registry.example': { auth: 'L' } } })
  await repository.getManifest('v1', signal)
  expect(requests.map((request) => request.split(' ')[1])).toEqual([
    undefined,
    undefined,
    undefined,
    'Bearer',
  ])
})

it('exchanges an identity token', async () => {
  const replies = [challenge('https://registry.example/token'), { body: '{"access_token":"T"}' }]
  const { repository, requests } = script(replies, { auths: { 'registry.example': { identitytoken: 'I' } } })
  await repository.getManifest('v1', signal)
  expect(requests[1]).toContain('grant_type=refresh_token&refresh_token=I')
  expect(requests[2]).toMatch(/ Bearer T$/)
})

it.each([400, 401, 403])('logs in again if an expired token gets %i without a challenge', async (status) => {
  const logIn = (token: string) => [
    challenge('https://registry.example/token'),
    { body: `{"token":"${token}"}` },
  ]
  const { repository, requests } = script(
    [...logIn('OLD'), {}, { status }, ...logIn('NEW'), { body: 'v2' }],
    {},
  )
  await repository.getManifest('current', signal)
  expect(String(await repository.getManifest('current', signal))).toBe('v2')
  expect(requests.at(-1)).toMatch(/ Bearer NEW$/)
})

it('also asks for the scopes that the challenge names, and skips an empty token', async () => {
  const header =
    'Bearer realm="https://registry.example/token",scope="repository:digits:pull repository:real:pull"'
  const replies = [
    { status: 401, headers: { 'www-authenticate': header } },
    { body: '{"token":"","access_token":"T"}' },
  ]
  const { repository, requests } = script(replies, {})
  await repository.getManifest('v1', signal)
  expect(new URL(requests[1] ?? '').searchParams.getAll('scope')).toEqual([
    'repository:digits:pull',
    'repository:real:pull',
  ])
  expect(requests[2]).toMatch(/ Bearer T$/)
})

it.each<[string, Reply[], object]>([
  ['from HTTPS to http://registry.example', [challenge('http://registry.example/token')], {}],
  [`another manifest than ${DIGEST}`, [{ body: 'different' }], {}],
  [
    'no credentials for registry.example (Docker credential helpers are not',
    [{ status: 401 }],
    { credsStore: 'pass' },
  ],
])('fails with "%s"', async (message, replies, config) => {
  const { repository, requests } = script(replies, config)
  await expect(repository.getManifest(DIGEST, signal)).rejects.toThrow(message)
  expect(requests).toHaveLength(1)
})
