// Pure functions only: no test here resolves a name or opens a connection.
import type { LookupFunction } from 'node:net'
import { describe, expect, it } from 'vitest'
import { assertSourceAllowed, denyLinkLocal, SOURCE_PATTERN, SourceDeniedError } from './source-policy.ts'

function denial(url: string, allowed: string[]): string | undefined {
  try {
    assertSourceAllowed(new URL(url), allowed)
    return undefined
  } catch (error) {
    if (error instanceof SourceDeniedError) return error.message
    throw error
  }
}

describe('link-local addresses', () => {
  it.each([
    '169.254.0.0',
    '169.254.255.255',
    '169.254.1.1.',
    '169.254.1.1:8443',
    'models.example@169.254.1.1',
    '0xa9fe0101',
    '2851995905',
    '0251.0376.1.1',
    '169.254.257',
    '169%2e254.1.1',
    '[fe80::1]',
    '[FEBF::1]',
    '[::ffff:169.254.1.1]',
    '[0:0:0:0:0:ffff:a9fe:101]',
    '[::169.254.1.1]',
    '[::ffff:0:169.254.1.1]',
    '[64:ff9b::169.254.1.1]',
    '[64:ff9b:1::a9fe:101]',
    '[2002:a9fe:101::1]',
  ])('denies %s even if it is an allowed source', (host) => {
    expect(denial(`https://${host}/model`, ['*', `https://${host}`])).toContain('link-local')
  })

  it.each([
    '169.253.255.255',
    '169.255.0.0',
    '10.0.0.1',
    '127.0.0.1',
    '169.254.example',
    'models.example',
    '[fec0::1]',
    '[::1]',
    '[2001:db8::a9fe:101]',
    '[::ffff:192.0.2.1]',
  ])('allows %s, which is not link-local', (host) => {
    expect(denial(`https://${host}/model`, ['*'])).toBeUndefined()
  })
})

describe('allowed sources', () => {
  const allowed = ['https://models.example/team', 'https://*.cdn.example', 'https://[2001:db8::1]:8443/a/']

  it.each([
    'https://models.example/team',
    'https://models.example/team/a.onnx?signature=..%2f',
    'https://MODELS.example.:443/team/group%2Fproject/a..b.onnx',
    'https://eu.west.cdn.example/a.onnx',
    'https://[2001:db8:0::1]:8443/a/b',
  ])('allows %s', (url) => {
    expect(denial(url, allowed)).toBeUndefined()
  })

  it.each([
    'https://models.example/teams/a.onnx',
    'https://models.example/team/../other/a.onnx',
    'https://models.example/team/%2e%2e/other/a.onnx',
    'https://models.example/team/..%2Fother/a.onnx',
    'https://models.example/team/..;/other/a.onnx',
    'https://models.example:8443/team/a.onnx',
    'https://models.example.other.example/team/a.onnx',
    'https://models.example@other.example/team/a.onnx',
    'https://cdn.example/a.onnx',
    'https://othercdn.example/a.onnx',
  ])('denies %s', (url) => {
    expect(denial(url, allowed)).toBe(
      `${new URL(url).origin} is denied: the chart value hub.allowedSources allows only ${allowed.join(', ')}`,
    )
  })

  it('denies every URL when the list is empty', () => {
    expect(denial('https://models.example/a', [])).toContain('allows no https source')
  })

  it('requires a pattern to be an HTTPS URL and allows wildcards only for subdomains', () => {
    const wrong = [
      '',
      'models.example',
      'ftp://a',
      'https://*',
      'https://a*.b',
      'https://a/*',
      'https://u@a',
      'https://a/?b',
    ]
    expect([...allowed, '*', ...wrong].filter((source) => SOURCE_PATTERN.test(source))).toEqual([
      ...allowed,
      '*',
    ])
  })
})

describe('denyLinkLocal', () => {
  const resolve = (...answer: Parameters<Parameters<LookupFunction>[2]>) =>
    new Promise<unknown>((done) => {
      const lookup = denyLinkLocal((_name, _options, callback) => {
        callback(...answer)
      })
      lookup('models.example', {}, (error, result) => {
        done(error ?? result)
      })
    })
  const usual = { address: '192.0.2.1', family: 4 }

  it.each(['169.254.1.1', 'fe80::1%eth0', '::ffff:169.254.1.1'])(
    'denies a host name if any of its addresses is %s',
    async (address) => {
      const message = `models.example resolves to the link-local address ${address}, which is always denied`
      expect(await resolve(null, address)).toEqual(new SourceDeniedError(message))
      expect(await resolve(null, [usual, { address, family: 6 }])).toEqual(new SourceDeniedError(message))
    },
  )

  it('passes other addresses and errors through', async () => {
    expect(await resolve(null, [usual])).toEqual([usual])
    const error = new Error('ENOTFOUND')
    expect(await resolve(error, undefined as never)).toBe(error)
  })
})

it('allows plain HTTP only by an entry that starts with http://', () => {
  const check = (url: string, allowed: string[]) => () => assertSourceAllowed(new URL(url), allowed)
  expect(check('http://a.example/m', ['*', 'https://a.example'])).toThrow('plain HTTP needs an entry')
  expect(check('http://a.example/m', ['http://a.example'])).not.toThrow()
  expect(check('https://a.example/m', ['http://a.example'])).toThrow(SourceDeniedError)
})
