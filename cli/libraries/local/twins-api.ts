// Credentials of a local run's twins API. Without ServiceAccounts, one random token may read every namespace.
import { hash, randomBytes, timingSafeEqual } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { TwinsApiSettings } from '#hub/twins/server.ts'
import { createTwinsCertificates } from '#operator/bootstrap/certificates.ts'

export interface LocalTwinsApi {
  readonly settings: TwinsApiSettings
  readonly caFile: string
  readonly tokenFile: string
}

/** Writes the clients' files into `dir`. */
export async function prepareTwinsApi(dir: string, now: number): Promise<LocalTwinsApi> {
  const { authority, key, certificate } = await createTwinsCertificates('tributary-system', now)
  const token = randomBytes(32).toString('base64url')
  const caFile = join(dir, 'twins-ca.crt')
  const tokenFile = join(dir, 'twins-token')
  await writeFile(caFile, authority)
  await writeFile(tokenFile, token, { mode: 0o600 })
  const digest = (text: string): Buffer => hash('sha256', text, 'buffer')
  const access: TwinsApiSettings['access'] = {
    authenticate: (given) =>
      Promise.resolve(timingSafeEqual(digest(given), digest(token)) ? { username: 'local' } : undefined),
    authorize: () => Promise.resolve(true),
  }
  return { settings: { port: 0, tls: { key, certificate }, access }, caFile, tokenFile }
}
