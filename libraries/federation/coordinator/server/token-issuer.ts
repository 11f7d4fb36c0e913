// Issues service account tokens when there is no API server. The key pair exists only in this process.
import { SignJWT, exportJWK, generateKeyPair } from 'jose'
import type { TokenKeys } from '#federation/wire/generated/tributary.ts'
import { TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'

export interface TokenOwner {
  readonly namespace: string
  readonly serviceAccount: string
  /** The pod that the token is bound to. Absent for the operator. */
  readonly pod?: { readonly name: string; readonly uid: string; readonly node: string }
}

export interface TokenIssuer {
  readonly keys: TokenKeys
  issue(owner: TokenOwner): Promise<string>
}

const ALGORITHM = 'ES256'
const KEY = 'local'
/** Long by default, because tokens are not renewed. */
const LIFETIME = '365d'

/** @param lifetime token lifetime, such as 1h */
export async function createTokenIssuer(lifetime = LIFETIME): Promise<TokenIssuer> {
  const issuer = 'https://kubernetes.default.svc'
  const { privateKey, publicKey } = await generateKeyPair(ALGORITHM)
  const key = { ...(await exportJWK(publicKey)), kid: KEY, alg: ALGORITHM, use: 'sig' }
  return {
    keys: { issuer, keySet: JSON.stringify({ keys: [key] }) },
    issue: async ({ namespace, serviceAccount, pod }) =>
      await new SignJWT({
        'kubernetes.io': {
          namespace,
          serviceaccount: { name: serviceAccount, uid: serviceAccount },
          ...(pod && { pod: { name: pod.name, uid: pod.uid }, node: { name: pod.node } }),
        },
      })
        .setProtectedHeader({ alg: ALGORITHM, kid: KEY })
        .setIssuer(issuer)
        .setAudience(TOKEN_AUDIENCE)
        .setSubject(`system:serviceaccount:${namespace}:${serviceAccount}`)
        .setIssuedAt()
        .setExpirationTime(lifetime)
        .sign(privateKey),
  }
}
