import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { UnsecuredJWT } from 'jose'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { PodToken, tokenFromFile } from './token.ts'

const HOUR = 3600
/** Seconds since 1970. */
const START = 1_800_000_000

let dir = ''
let path = ''
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'token-'))
  path = join(dir, 'token')
})
afterEach(async () => {
  await rm(dir, { recursive: true })
})

describe('tokenFromFile', () => {
  it('re-reads the file on every call', async () => {
    const readToken = tokenFromFile(path)
    await writeFile(path, 'first\n')
    expect(await readToken()).toBe('first')
    await writeFile(path, 'second')
    expect(await readToken()).toBe('second')
  })

  it.each([
    { name: 'an empty file', content: '', want: /expected one bearer token/ },
    {
      name: 'a line break, which would inject a header',
      content: 'a\r\nx: b',
      want: /expected one bearer token/,
    },
    { name: 'an oversized file', content: 'a'.repeat(64 * 1024 + 1), want: /more than 65536 bytes/ },
  ])('rejects $name', async ({ content, want }) => {
    await writeFile(path, content)
    await expect(tokenFromFile(path)()).rejects.toThrow(want)
  })
})

interface Changes {
  readonly audience?: string
  readonly pod?: string
  /** Seconds after START. */
  readonly issued?: number
  readonly lives?: number
}

/** An unsigned token with the claims that the API server issues. */
function createToken({
  audience = 'tributary-hub',
  pod = 'own',
  issued = 0,
  lives = HOUR,
}: Changes = {}): string {
  return new UnsecuredJWT({ 'kubernetes.io': { namespace: 'city', pod: { name: pod, uid: pod } } })
    .setAudience(audience)
    .setIssuedAt(START + issued)
    .setExpirationTime(START + issued + lives)
    .encode()
}

/** The kind of token that OpenYurt issues while offline. */
const withoutAudience = new UnsecuredJWT({ iss: 'openyurt' })
  .setIssuedAt(START)
  .setExpirationTime(START + 60)
  .encode()

describe('PodToken', () => {
  /** Monotonic seconds since the start. The wall clock is off by `wrongBy` seconds. */
  let passed = 0
  let wrongBy = 0
  let token: PodToken
  beforeEach(() => {
    passed = 0
    wrongBy = 0
    token = new PodToken(path, {
      podUid: 'own',
      now: () => (START + passed + wrongBy) * 1000,
      steadyNow: () => passed * 1000,
    })
  })

  const good = createToken()
  it.each([
    { name: 'a newer token', next: createToken({ issued: 10 }), replaces: true },
    {
      name: 'a token for another audience',
      next: createToken({ audience: 'api', issued: 10 }),
      replaces: false,
    },
    { name: 'a token without an audience', next: withoutAudience, replaces: false },
    { name: "another pod's token", next: createToken({ pod: 'other', issued: 10 }), replaces: false },
    { name: 'an expired token', next: createToken({ issued: -2 * HOUR }), replaces: false },
    { name: 'a non-JWT token', next: 'a-word', replaces: false },
  ])(
    'keeps or replaces a valid cached token (new token: $name, replaces: $replaces)',
    async ({ next, replaces }) => {
      await writeFile(path, good)
      expect(await token.read()).toBe(good)
      await writeFile(path, next)
      expect(await token.read()).toBe(replaces ? next : good)
    },
  )

  it('returns the cached token while the file is missing', async () => {
    await expect(token.read()).rejects.toThrow('ENOENT')
    await writeFile(path, good)
    await token.read()
    await rm(path)
    expect(await token.read()).toBe(good)
  })

  it('replaces an invalid initial token with a valid one', async () => {
    await writeFile(path, withoutAudience)
    expect(await token.read()).toBe(withoutAudience)
    await writeFile(path, good)
    expect(await token.read()).toBe(good)
  })

  it('requests an exit only if the expired token was not renewed', async () => {
    await writeFile(path, good)
    await token.read()
    expect(await token.reasonToExit()).toBeUndefined()
    passed = HOUR
    expect(await token.reasonToExit()).toContain('expired at 2027-01-15T09:00:00.000Z and was not renewed')
    await writeFile(path, createToken({ issued: HOUR }))
    expect(await token.reasonToExit()).toBeUndefined()
  })

  it('uses the elapsed time to detect expiry when the wall clock is behind', async () => {
    wrongBy = -100 * HOUR
    await writeFile(path, good)
    await token.read()
    passed = HOUR
    expect(await token.reasonToExit()).toContain('expired')
  })

  it.each([
    { name: 'an expired token', text: createToken({ issued: -2 * HOUR }), want: 'expired' },
    {
      name: "another pod's token",
      text: createToken({ pod: 'other', lives: 24 * HOUR }),
      want: 'not issued to this pod',
    },
    { name: 'a token without an audience', text: withoutAudience, want: 'not issued to this pod' },
    { name: 'a non-JWT token', text: 'a-word', want: undefined },
  ])(
    'does not ask the process to exit in the first hour if the token was already invalid at startup ($name)',
    async ({ text, want }) => {
      await writeFile(path, text)
      await token.read()
      expect(await token.reasonToExit()).toBeUndefined()
      passed = HOUR
      const reason = await token.reasonToExit()
      if (want === undefined) expect(reason).toBeUndefined()
      else expect(reason).toContain(want)
    },
  )
})
