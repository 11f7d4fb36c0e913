import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPairSync } from 'node:crypto'
import { pino } from 'pino'
import { expect, it, onTestFinished } from 'vitest'
import { keyId } from '#federation/artifact/dsse.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { followKeys } from './keys.ts'
import { listTrustedKeys } from './models/signing-keys.ts'

it('follows a signing.pub that did not exist at the start', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-keys-'))
  const write = (name: string, text: string | Buffer) => writeFile(join(dir.path, name), text)
  const own = generateKeyPairSync('ed25519')
  const other = generateKeyPairSync('ed25519')
  const { certificate, key } = await testCertificate()
  await write('tls.crt', certificate)
  await write('tls.key', key)
  await write('signing.key', own.privateKey.export({ type: 'pkcs8', format: 'pem' }))
  const stop = new AbortController()
  onTestFinished(() => stop.abort())
  const keys = await followKeys(
    { TRIBUTARY_TLS_FOLDER: dir.path, TRIBUTARY_SIGNING_FOLDER: dir.path },
    { log: pino({ enabled: false }), signal: stop.signal },
  )
  await write('signing.pub', other.publicKey.export({ type: 'spki', format: 'pem' }))
  await expect
    .poll(() => listTrustedKeys(keys).map(keyId), { timeout: 30_000 })
    .toEqual([own.publicKey, other.publicKey].map(keyId))
})
