import { generateKeyPairSync } from 'node:crypto'
import { beforeAll, describe, expect, it } from 'vitest'

import { testCertificate } from '#federation/wire/testing/certificate.ts'

import {
  AgentSettings,
  CollectSettings,
  TrainSettings,
  readProxy,
  readPublicKeys,
  readSettings,
} from './environment.ts'

let environment: Record<string, string>
beforeAll(async () => {
  environment = {
    TRIBUTARY_HUB_ADDRESS: '192.0.2.1:30843',
    TRIBUTARY_HUB_CA: (await testCertificate()).authority,
    TRIBUTARY_CAMPAIGN: 'f0000000-0000-4000-8000-00000000000a',
    TRIBUTARY_NODE_NAME: 'edge-a',
    TRIBUTARY_DATASET: '{}',
    TRIBUTARY_SIGNING_PUBLIC_KEY: publicPem('ed25519'),
    TRIBUTARY_PROFILE: 'f0000000-0000-4000-8000-00000000000b',
    TRIBUTARY_NODE_ADDRESS: '192.0.2.7',
    TRIBUTARY_AGENT_PORT: '8000',
    TRIBUTARY_COLLECTION: '{}',
    PATH: '/bin',
  }
})

function publicPem(type: 'ed25519' | 'x25519'): string {
  const { publicKey } = type === 'ed25519' ? generateKeyPairSync(type) : generateKeyPairSync('x25519')
  return publicKey.export({ type: 'spki', format: 'pem' })
}

describe('readSettings', () => {
  it("parses a pod's environment", () => {
    expect(readSettings(TrainSettings, environment)).toMatchObject({
      TRIBUTARY_HUB_ADDRESS: { host: '192.0.2.1', port: 30_843 },
      TRIBUTARY_NODE_NAME: 'edge-a',
    })
    expect(readSettings(AgentSettings, environment).TRIBUTARY_HUB_ADDRESS.port).toBe(30_843)
    expect(readSettings(CollectSettings, environment)).toMatchObject({
      TRIBUTARY_NODE_ADDRESS: '192.0.2.7',
      TRIBUTARY_AGENT_PORT: 8000,
    })
  })

  it('reports all missing variables together', () => {
    expect(() => readSettings(TrainSettings, {})).toThrow(
      'environment: TRIBUTARY_HUB_ADDRESS: is not set; TRIBUTARY_HUB_CA: is not set; TRIBUTARY_CAMPAIGN: is not set; ' +
        'TRIBUTARY_NODE_NAME: is not set; TRIBUTARY_DATASET: is not set',
    )
  })

  it.each([
    {
      name: 'TRIBUTARY_HUB_ADDRESS',
      value: 'hub',
      want: /TRIBUTARY_HUB_ADDRESS: hub address "hub": expected host:port/,
    },
    { name: 'TRIBUTARY_HUB_CA', value: 'PEM', want: /TRIBUTARY_HUB_CA: expected the X\.509 certificate/ },
    {
      name: 'TRIBUTARY_CAMPAIGN',
      value: '../x',
      want: /TRIBUTARY_CAMPAIGN: expected the UID of a FederatedRound/,
    },
    {
      name: 'TRIBUTARY_BYTES_PER_SECOND',
      value: '1000',
      want: /TRIBUTARY_BYTES_PER_SECOND: expected bytes per second, at least 1024/,
    },
    {
      name: 'TRIBUTARY_BYTES_PER_SECOND',
      value: '1Mi',
      want: /TRIBUTARY_BYTES_PER_SECOND: expected bytes per second/,
    },
  ])('rejects $name $value', ({ name, value, want }) => {
    expect(() => readSettings(TrainSettings, { ...environment, [name]: value })).toThrow(want)
  })
})

describe('readPublicKeys', () => {
  it('parses several concatenated keys', () => {
    expect(readPublicKeys(`${publicPem('ed25519')}\n${publicPem('ed25519')}`)).toHaveLength(2)
  })

  it.each([
    { name: 'nothing', pem: '' },
    { name: 'a key that is not a signing key', pem: publicPem('x25519') },
    {
      name: 'a truncated key beside a good one',
      pem: publicPem('ed25519') + publicPem('ed25519').slice(0, 50),
    },
    { name: 'a truncated key', pem: publicPem('ed25519').slice(0, 50) },
    {
      name: 'a PEM block that holds no key',
      pem: '-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----',
    },
  ])('rejects $name', ({ pem }) => {
    expect(() => readPublicKeys(pem)).toThrow('expected Ed25519 public keys in PEM')
  })
})

describe('readProxy', () => {
  const HTTPS_PROXY = 'http://proxy:3128'

  it('returns HTTPS_PROXY unless NO_PROXY matches the hub', () => {
    expect(readProxy({ host: 'hub.example', port: 443 }, { HTTPS_PROXY })?.host).toBe('proxy:3128')
    expect(
      readProxy({ host: 'hub.example', port: 443 }, { HTTPS_PROXY, NO_PROXY: 'example' }),
    ).toBeUndefined()
  })

  it.each([
    { host: 'hub.example', proxy: 'socks5://proxy', message: 'HTTPS_PROXY: expected the address' },
    {
      host: '2001:db8::1',
      proxy: HTTPS_PROXY,
      message: 'expected a host name or an IPv4 address, not 2001:db8::1',
    },
  ])('rejects proxy $proxy for host $host', ({ host, proxy, message }) => {
    expect(() => readProxy({ host, port: 443 }, { HTTPS_PROXY: proxy })).toThrow(message)
  })
})
