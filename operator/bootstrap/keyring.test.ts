import { describe, expect, it } from 'vitest'
import { parseCertificates } from '#util/pem.ts'
import { assertAccepted } from './chain.ts'
import {
  addKey,
  type Entries,
  KEY_KINDS,
  readKeyring,
  renewCertificate,
  retireKeys,
  switchKey,
} from './keyring.ts'
import { createIssuer } from './testing/issuer.ts'

const NOW = Date.parse('2030')
const { hub, signing } = KEY_KINDS

describe.each(Object.entries(KEY_KINDS))('the %s key', async (_, kind) => {
  const a = await kind.generate(NOW)
  const b = await kind.generate(NOW)
  const c = await kind.generate(NOW)
  const names = new Map(Object.entries({ a, b, c }).map(([name, key]) => [kind.identify(key).id, name]))
  const added = addKey(kind, a, b)
  const switched = switchKey(kind, added)

  it.each<[string, Entries, string]>([
    ['a new key', a, 'trusts a, uses a'],
    ['an added key', added, 'trusts a b, uses a, next b'],
    ['a switch', switched, 'trusts a b, uses b'],
    ['a retirement', retireKeys(kind, switched), 'trusts b, uses b'],
    ['a compromise during a rotation', retireKeys(kind, added, c), 'trusts c, uses c'],
    ['a backup that was restored during a rotation', { ...added, ...a }, 'trusts a, uses a'],
  ])('reads the state after %s', (_, entries, expected) => {
    const { trusted, active, next } = readKeyring(kind, entries)
    const text = `trusts ${trusted.map(({ id }) => names.get(id)).join(' ')}, uses ${names.get(active.id)}`
    expect(next ? `${text}, next ${names.get(next.id)}` : text).toBe(expected)
  })

  it('leaves nothing of the old key, and keeps foreign entries', () => {
    expect(retireKeys(kind, { ...switched, note: 'mine' })).toEqual({ ...b, note: 'mine' })
  })

  it('rejects a bundle that is cut short or lacks the key in use', () => {
    expect(() =>
      readKeyring(kind, { ...added, [kind.bundle]: added[kind.bundle]?.slice(0, -40) ?? '' }),
    ).toThrow('in PEM')
    expect(() => readKeyring(kind, { ...a, [kind.bundle]: b[kind.bundle] ?? '' })).toThrow(kind.bundle)
  })
})

it('needs only the private part of a signing key', async () => {
  const { 'signing.key': key = '', 'signing.pub': pem = '' } = await signing.generate()
  expect(readKeyring(signing, { 'signing.key': key }).trusted).toMatchObject([{ pem }])
  expect(() => signing.identify({ 'signing.key': pem })).toThrow(
    'expected an unencrypted Ed25519 private key',
  )
})

describe("an issuer's certificate", async () => {
  const issue = await createIssuer()
  const issueOther = await createIssuer()
  const first = await issue()
  const second = await issue()
  const other = await issueOther()
  const [leaf = '', intermediate = ''] = parseCertificates(first['tls.crt'] ?? '').map(String)

  it.each<[string, Entries, string]>([
    ['another name', await issue({ name: 'example.org' }), 'not valid for the DNS name tributary-hub'],
    ['an expired one', await issue({ until: '2029' }), 'DNS:tributary-hub is valid only from'],
    ['one for clients', await issue({ usage: 'clientAuth' }), 'nodes would reject'],
    ['another key', { ...first, 'tls.key': second['tls.key'] ?? '' }, 'the key does not match'],
    ['a missing intermediate', { ...first, 'tls.crt': leaf }, 'does not lead to a self-signed CA'],
    ['an intermediate as the CA', { ...first, 'tls.crt': leaf, 'ca.crt': intermediate }, 'self-signed CA'],
    ['a missing CA, as with ACME', { ...first, 'ca.crt': '' }, 'expected the entries'],
  ])('rejects %s', async (_, entries, message) => {
    await expect(assertAccepted(entries, NOW)).rejects.toThrow(message)
  })

  it.each([
    ['only in ca.crt', leaf],
    ['in both files', leaf + intermediate],
  ])('is one key if its intermediate is %s', async (_, certificate) => {
    const entries = { ...first, 'tls.crt': certificate, 'ca.crt': `${intermediate}${first['ca.crt']}` }
    expect(readKeyring(hub, entries).trusted).toEqual([hub.identify(first)])
    await expect(assertAccepted(addKey(hub, entries, other), NOW)).resolves.toBeUndefined()
    expect(retireKeys(hub, switchKey(hub, addKey(hub, other, entries)))).toEqual(first)
  })

  it('brings its CA along if that was renewed with the same key, but not an earlier one', async () => {
    const renewed = await issue({ rootUntil: '2110' })
    expect(renewCertificate(first, renewed)).toEqual(renewed)
    expect(renewCertificate(renewed, first)['ca.crt']).toBe(renewed['ca.crt'])
  })

  it('is renewed in place, also while it waits for the switch', () => {
    expect(renewCertificate(first, second)).toEqual(second)
    expect(renewCertificate(addKey(hub, other, first), second)).toEqual(addKey(hub, other, second))
  })

  it('never brings its own CA', () => {
    expect(() => renewCertificate(first, other)).toThrow('keys rotate hub')
  })
})
