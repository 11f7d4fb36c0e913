import { describe, expect, it } from 'vitest'

import { proxyFor } from './proxy.ts'

const HUB = { host: '192.0.2.10', port: 30843 }
const HTTPS_PROXY = 'http://proxy.example:3128'

describe('proxyFor', () => {
  it.each([
    { name: 'no variable', environment: {}, proxy: undefined },
    { name: 'an empty variable', environment: { HTTPS_PROXY: '' }, proxy: undefined },
    { name: 'the uppercase variable', environment: { HTTPS_PROXY }, proxy: 'http://proxy.example:3128/' },
    {
      name: 'the lowercase variable',
      environment: { https_proxy: HTTPS_PROXY },
      proxy: 'http://proxy.example:3128/',
    },
    {
      name: 'a value without a scheme',
      environment: { HTTPS_PROXY: '10.1.1.1:3128' },
      proxy: 'http://10.1.1.1:3128/',
    },
    {
      name: 'both variables, preferring lowercase',
      environment: { HTTPS_PROXY, https_proxy: 'http://other' },
      proxy: 'http://other/',
    },
  ])('selects the proxy from the environment ($name)', ({ environment, proxy }) => {
    expect(proxyFor(HUB, environment)?.href).toBe(proxy)
  })

  it.each(['https://proxy.example', 'socks5://proxy.example', 'http://', 'a b'])(
    'rejects an invalid proxy (%s) and names the environment variable',
    (value) => {
      expect(() => proxyFor(HUB, { HTTPS_PROXY: value })).toThrow('HTTPS_PROXY: expected the address')
    },
  )

  it.each([
    { host: '192.0.2.10', exceptions: '192.0.2.10' },
    { host: '192.0.2.10', exceptions: 'other.example, 192.0.2.0/24' },
    { host: '192.0.2.10', exceptions: '*' },
    { host: '192.0.2.10', exceptions: '192.0.2.10:30843' },
    { host: '2001:db8::1', exceptions: '2001:db8::/32' },
    { host: '2001:db8::1', exceptions: '[2001:db8::1]:30843' },
    { host: 'hub.example', exceptions: 'example' },
    { host: 'hub.Example.', exceptions: '.example' },
    { host: 'hub.example', exceptions: '*.example' },
  ])('bypasses the proxy for $host with NO_PROXY=$exceptions', ({ host, exceptions }) => {
    for (const name of ['NO_PROXY', 'no_proxy'])
      expect(proxyFor({ host, port: 30843 }, { HTTPS_PROXY, [name]: exceptions })).toBeUndefined()
  })

  it.each([
    { host: '192.0.2.10', exceptions: '' },
    { host: '192.0.2.10', exceptions: '192.0.2.1' },
    { host: '192.0.2.10', exceptions: '198.51.100.0/24,192.0.2.0/99,192.0.2.0/' },
    { host: '192.0.2.10', exceptions: '192.0.2.10:443' },
    { host: '192.0.2.10', exceptions: '2001:db8::/32' },
    { host: 'hub.example', exceptions: 'b.example,ample' },
  ])('uses the proxy for $host with NO_PROXY=$exceptions', ({ host, exceptions }) => {
    expect(proxyFor({ host, port: 30843 }, { HTTPS_PROXY, NO_PROXY: exceptions })).toBeDefined()
  })
})
