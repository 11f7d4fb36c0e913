import { describe, expect, it } from 'vitest'

import { formatHubAddress, parseHubAddress } from './endpoint.ts'

describe('parseHubAddress', () => {
  it.each([
    { given: 'hub.example.org:443', want: { host: 'hub.example.org', port: 443 } },
    { given: '192.0.2.10:30843', want: { host: '192.0.2.10', port: 30_843 } },
    { given: '[2001:db8::1]:8443', want: { host: '2001:db8::1', port: 8443 } },
  ])('round-trips $given', ({ given, want }) => {
    expect(parseHubAddress(given)).toEqual(want)
    expect(formatHubAddress(want)).toBe(given)
  })

  it.each([
    '',
    'hub',
    'hub:',
    ':443',
    'hub:0',
    'hub:65536',
    'https://hub:443',
    '2001:db8::1:443',
    'hub:44 3',
  ])('rejects the address %j and shows the expected format', (given) => {
    expect(() => parseHubAddress(given)).toThrow(/expected host:port, such as 192\.0\.2\.10:30843/)
  })
})
