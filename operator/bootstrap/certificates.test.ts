import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createSelfSigned } from '#federation/wire/self-signed.ts'
import { createHubCertificates } from './certificates.ts'

const dir = mkdtempSync(join(tmpdir(), 'tributary-certificates-'))
const file = (name: string): string => join(dir, name)

/** Other TLS clients are stricter than Node.js about required certificate extensions. */
const verify = (authority: string, certificate: string): string =>
  execFileSync('openssl', ['verify', '-x509_strict', '-CAfile', file(authority), file(certificate)], {
    encoding: 'utf8',
    stdio: 'pipe',
  })

beforeAll(async () => {
  const hub = await createHubCertificates(Date.now())
  writeFileSync(file('ca.crt'), hub.authority)
  writeFileSync(file('hub.crt'), hub.certificate)
  writeFileSync(file('controller.crt'), (await createSelfSigned('controller', Date.now())).certificate)
})

afterAll(() => rmSync(dir, { recursive: true }))

describe('openssl verify -x509_strict', () => {
  it("accepts the hub's certificate", () => {
    expect(verify('ca.crt', 'hub.crt')).toBe(`${file('hub.crt')}: OK\n`)
  })

  it("accepts an edge controller's self-signed certificate", () => {
    expect(verify('controller.crt', 'controller.crt')).toBe(`${file('controller.crt')}: OK\n`)
  })
})
