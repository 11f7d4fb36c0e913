// Issues the bearer tokens that Distribution verifies, as the token services of public registries do.
import { createPrivateKey, randomUUID, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { SignJWT } from 'jose'
import { selfSignedCertificate, type TestCertificate } from '#federation/wire/testing/certificate.ts'

const SERVICE = 'test-registry'

export interface TokenServer {
  readonly server: Server
  readonly origin: string
  /** The registry's `auth.token` settings. */
  readonly settings: Record<string, string>
}

/** The user with the header `authorization` may do everything. Anonymous users may pull from public/. */
export async function startTokenServer(
  { dir, address, authorization }: { dir: string; address: string; authorization: string },
  tls: TestCertificate,
): Promise<TokenServer> {
  const signer = await selfSignedCertificate(SERVICE)
  const rootcertbundle = path.join(dir, 'tokens.pem')
  await writeFile(rootcertbundle, signer.certificate)
  const server = createServer({ cert: tls.certificate, key: tls.key }, ({ url = '', headers }, response) => {
    const isUser = headers.authorization === authorization
    if (headers.authorization !== undefined && !isUser) return void response.writeHead(401).end()
    const access = new URL(url, 'https://tokens').searchParams.getAll('scope').map((scope) => {
      const [type, name = '', actions = ''] = scope.split(':')
      const anonymous = name.startsWith('public/') ? ['pull'] : []
      return { type, name, actions: isUser ? actions.split(',') : anonymous }
    })
    signToken(signer, access).then(
      (token) => response.end(JSON.stringify({ token })),
      () => response.writeHead(500).end(),
    )
  })
  await once(server.listen(0, address), 'listening')
  const origin = `https://${address}:${(server.address() as AddressInfo).port}`
  const settings = { realm: `${origin}/token`, service: SERVICE, issuer: SERVICE, rootcertbundle }
  return { server, origin, settings }
}

async function signToken({ certificate, key }: TestCertificate, access: unknown): Promise<string> {
  const x5c = [new X509Certificate(certificate).raw.toString('base64')]
  return new SignJWT({ access, iss: SERVICE, aud: SERVICE, jti: randomUUID() })
    .setProtectedHeader({ alg: 'ES256', x5c })
    .setExpirationTime('1h')
    .sign(createPrivateKey(key))
}
