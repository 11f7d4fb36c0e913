// Test stand-in for the API server's token issuer: signed pod tokens and the keys that verify them.
import type { TokenKeys } from '#federation/wire/generated/tributary.ts'
import { createTokenIssuer } from '../server/token-issuer.ts'

export interface TestIssuer {
  readonly keys: TokenKeys
  /** Issues a token valid for one hour. The service account defaults to `default`. */
  token(pod: { node: string; pod: string; namespace?: string; serviceAccount?: string }): Promise<string>
}

export async function testIssuer(): Promise<TestIssuer> {
  const issuer = await createTokenIssuer('1h')
  return {
    keys: issuer.keys,
    token: async ({ node, pod, namespace = 'city', serviceAccount = 'default' }) =>
      await issuer.issue({ namespace, serviceAccount, pod: { name: pod, uid: `uid-of-${pod}`, node } }),
  }
}
