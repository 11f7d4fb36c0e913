import { describe, expect, it } from 'vitest'

import { createAuthorizer } from './authentication.ts'

// From RFC 7616, section 3.9.1.
const MUFASA = { username: 'Mufasa', password: 'Circle of Life' }
const CNONCE = 'f2/wE4q74E6zIJEtWaHKaf5wv/H5QzzpXusqGemxURZJ'
const challenge = (algorithm: string) =>
  `Digest realm="http-auth@example.org", qop="auth, auth-int", algorithm=${algorithm}, nonce="7ypf/xlj9XXwfDPEoM4URrv/xwf94BcCAzFZH4GiTo0v", opaque="FQhe/qaU925kfnzjCev0ciny7QMkPqMAFRtzCUYo5tdS"`
const SHA_256 = '753927fa0e85d155564e2e272a28d1802ca10daf4496794697cf8db5856cb6c1'

const answer = (header: string, credentials = MUFASA) =>
  createAuthorizer(header, credentials, () => CNONCE)?.('/dir/index.html')

describe('createAuthorizer', () => {
  it.each([
    ['MD5', challenge('MD5'), '8ca523f5e9506fed4657c9700eebdbec'],
    ['SHA-256', challenge('SHA-256'), SHA_256],
    ['the strongest of several', `Basic realm="a, b", ${challenge('MD5')}, ${challenge('SHA-256')}`, SHA_256],
  ])("gives the RFC's response for %s", (_, header, response) => {
    expect(answer(header)).toContain(`response="${response}"`)
    expect(answer(header)).toContain(`qop=auth, nc=00000001, cnonce="${CNONCE}", opaque="FQhe/`)
  })

  it.each([
    ['no qop', 'Digest realm="r", nonce="n"', '0bab5c24c08a1ef94a6cc3d446ce558a'],
    [
      'a session algorithm',
      'digest realm="r",nonce="n",qop="auth",algorithm="MD5-sess"',
      'fa16219ed2b637a681588d62d42c31db',
    ],
    [
      'only auth-int',
      'Digest realm="r", nonce="n", qop="auth-int", algorithm=SHA-512-256',
      'dec6105f270c786c943a9828989b797304bcee9bdfb6ee11e548841cbb2fa818',
    ],
  ])('answers a challenge with %s', (_, header, response) => {
    expect(answer(header)).toContain(`response="${response}"`)
  })

  it.each([
    ['Digest realm="r", nonce="n", qop=""', 'Digest realm="r", nonce="n"'],
    ['Digest realm=IP Camera, nonce=n qop=auth', 'Digest realm="IP Camera", nonce="n", qop="auth"'],
    ['Digest realm="r", qop=auth,auth-int, nonce="n"', 'Digest realm="r", qop="auth", nonce="n"'],
  ])('reads %s as %s', (sloppy, correct) => {
    expect(answer(sloppy)).toBe(answer(correct))
    expect(answer(sloppy)).toBeDefined()
  })

  it('counts the requests of a nonce', () => {
    const authorize = createAuthorizer(challenge('MD5'), MUFASA)
    authorize?.('/')
    expect(authorize?.('/')).toContain('nc=00000002')
  })

  it.each([
    ['Jäsøn Doe', '', "username*=UTF-8''J%C3%A4s%C3%B8n%20Doe,"],
    ['a"b', '', 'username="a\\"b",'],
    ['Mufasa', ', userhash=true', 'username="f22c6a3b9a5760c7952710252a94d0f4",'],
  ])('writes the username %s%s', (username, more, field) => {
    expect(answer(`Digest realm="r", nonce="n"${more}`, { ...MUFASA, username })).toContain(field)
  })

  it('falls back to Basic, in UTF-8', () => {
    const header = `${challenge('SHA-1')}, Basic realm="r"`
    expect(answer(header, { username: 'test', password: '123£' })).toBe('Basic dGVzdDoxMjPCow==')
  })

  it.each(['', 'Bearer realm="Basic"', 'Digest realm="r"'])('has no answer to %j', (header) => {
    expect(answer(header)).toBeUndefined()
  })
})
