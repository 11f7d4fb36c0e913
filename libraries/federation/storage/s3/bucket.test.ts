// What the real server in hub/export's tests cannot show: AWS's addresses and regions, and other servers' habits.
import { Readable } from 'node:stream'
import { expect, it } from 'vitest'
import { bytesContent } from '../content.ts'
import type { Fetch } from '../http/client.ts'
import { S3Bucket } from './bucket.ts'
import { parseS3Variables } from './settings.ts'

const { signal } = new AbortController()
const KEYS = { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'session' }

interface Reply {
  readonly status?: number
  readonly headers?: Record<string, string>
  readonly body?: string
}

function script(replies: Reply[], variables: Record<string, string> = {}, name = 'models') {
  const requests: Record<string, string | undefined>[] = []
  const fetch: Fetch = async (url, { headers = {} }) => {
    const region = /Credential=key\/\d+\/([^/]+)/.exec(headers['authorization'] ?? '')?.[1]
    requests.push({
      url,
      region,
      token: headers['x-amz-security-token'],
      ifMatch: headers['if-match'],
      checksum: headers['x-amz-checksum-sha256'],
    })
    const { status = 200, headers: replied = {}, body = '' } = replies.shift() ?? {}
    return Promise.resolve({ url, status, headers: replied, body: Readable.from([Buffer.from(body)]) })
  }
  const settings = parseS3Variables({ ...KEYS, ...variables })
  return { bucket: new S3Bucket({ name, settings, fetch, now: () => 0 }), requests }
}

it.each<[Record<string, string>, string, string]>([
  [{}, 'models', 'https://models.s3.us-east-1.amazonaws.com/a'],
  [{}, 'our.models', 'https://s3.us-east-1.amazonaws.com/our.models/a'],
  [{ AWS_S3_ADDRESSING_STYLE: 'path' }, 'models', 'https://s3.us-east-1.amazonaws.com/models/a'],
  [
    { AWS_REGION: '', AWS_DEFAULT_REGION: 'cn-north-1' },
    'models',
    'https://models.s3.cn-north-1.amazonaws.com.cn/a',
  ],
  [
    { AWS_REGION: 'eu-west-1', AWS_DEFAULT_REGION: 'x' },
    'models',
    'https://models.s3.eu-west-1.amazonaws.com/a',
  ],
  [{ AWS_ENDPOINT_URL: 'http://s3.example:9000/s3/' }, 'models', 'http://s3.example:9000/s3/models/a'],
  [
    { AWS_ENDPOINT_URL: 'https://all.example', AWS_ENDPOINT_URL_S3: 'https://s3.example' },
    'models',
    'https://s3.example/models/a',
  ],
  [
    { AWS_ENDPOINT_URL: 'https://s3.example', AWS_S3_ADDRESSING_STYLE: 'virtual' },
    'models',
    'https://models.s3.example/a',
  ],
])('with %j, finds the bucket %s at %s', async (variables, name, url) => {
  const { bucket, requests } = script([], variables, name)
  await bucket.headObject('a', signal)
  expect(requests).toMatchObject([{ url, token: 'session' }])
})

it.each<[Record<string, string>, string]>([
  [{ AWS_ENDPOINT_URL_S3: 's3.example' }, 'AWS_ENDPOINT_URL_S3 must be a URL'],
  [{ AWS_DEFAULT_REGION: 'other.example/' }, 'AWS_DEFAULT_REGION must be a region'],
  [{ AWS_ACCESS_KEY_ID: 'key' }, 'must be set together'],
  [{ AWS_S3_ADDRESSING_STYLE: 'dns' }, 'must be path or virtual'],
])('rejects %j', (variables, message) => {
  expect(() => parseS3Variables(variables)).toThrow(message)
})

it.each<Reply>([
  { status: 301, headers: { 'x-amz-bucket-region': 'eu-west-1' } },
  { status: 400, body: '<Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region>' },
])('switches to the region that a $status names, and stays there', async (reply) => {
  const { bucket, requests } = script([reply])
  await bucket.getObject('a', signal)
  await bucket.getObject('a', signal)
  const there = { url: 'https://models.s3.eu-west-1.amazonaws.com/a', region: 'eu-west-1' }
  expect(requests).toMatchObject([{ region: 'us-east-1' }, there, there])
})

it('names the region if a fixed endpoint keeps redirecting', async () => {
  const moved = { status: 301, headers: { 'x-amz-bucket-region': 'eu-west-1' } }
  const { bucket } = script([moved, moved], { AWS_ENDPOINT_URL: 'https://s3.example' })
  await expect(bucket.getObject('a', signal)).rejects.toThrow(
    '301: the bucket is in eu-west-1; set AWS_REGION',
  )
})

it.each([
  { location: 'https://models.s3-us-west-2.amazonaws.com/a', token: 'session' },
  { location: 'https://other.s3.us-west-2.amazonaws.com/a', token: undefined },
  { location: 'https://s3-other.s3.amazonaws.com/a', token: undefined },
  { location: 'https://models.s3.amazonaws.com.example/a', token: undefined },
])("signs a redirect only to the bucket's own server ($location)", async ({ location, token }) => {
  const { bucket, requests } = script([{ status: 307, headers: { location } }])
  await bucket.getObject('a', signal)
  expect(requests[1]).toMatchObject({ url: location, token, region: token && 'us-east-1' })
})

it('tries an ETag without quotes before it reports a conflict', async () => {
  const { bucket, requests } = script([
    { status: 412 },
    { status: 409, body: '<Code>ConditionalRequestConflict</Code>' },
  ])
  const options = { type: 'text/plain', condition: { etag: '"e"' }, signal }
  expect(await bucket.putObject('a', bytesContent(Buffer.from('a')), options)).toBe(false)
  expect(requests.map(({ ifMatch }) => ifMatch)).toEqual(['"e"', 'e'])
})

it('adds the checksum that a bucket with Object Lock requires', async () => {
  const { bucket, requests } = script([{ status: 400, body: '<Code>InvalidRequest</Code>' }])
  expect(await bucket.putObject('a', bytesContent(Buffer.from('a')), { type: 'text/plain', signal })).toBe(
    true,
  )
  expect(requests.map(({ checksum }) => checksum)).toEqual([
    undefined,
    'ypeBEsobvcr6wjGzmiPcTaeG7/gUfE5yuYB3ha/uSLs=',
  ])
})

it('tells a missing bucket from a missing object', async () => {
  const { bucket } = script([{ status: 404 }, { status: 404, body: '<Code>NoSuchBucket</Code>' }])
  expect(await bucket.getObject('a', signal)).toBeUndefined()
  await expect(bucket.getObject('a', signal)).rejects.toThrow('404 NoSuchBucket: create the bucket')
})

it.each(['KMS.DisabledException', 'BadSHA256Digest'])('names the error code %s', async (code) => {
  const { bucket } = script([{ status: 400, body: `<Error><Code>${code}</Code></Error>` }])
  await expect(bucket.getObject('a', signal)).rejects.toThrow(`responded to GET with 400 ${code}`)
})

it('does not let a key lead to another bucket', async () => {
  const { bucket, requests } = script([])
  await expect(bucket.openObject('../other/a', {}, signal)).rejects.toThrow('has a segment "." or ".."')
  expect(requests).toEqual([])
})
