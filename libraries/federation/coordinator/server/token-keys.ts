// Verifies service account tokens offline against the cluster's public keys. A token stays valid until it expires, even
// if its pod is deleted; the plan decides which pods are still authorized.
import { createLocalJWKSet, errors, jwtVerify, type JSONWebKeySet, type JWTPayload } from 'jose'
import * as z from 'zod'
import type { TokenKeys } from '#federation/wire/generated/tributary.ts'
import { TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'
import { tryParseJson } from '#util/attempt.ts'
import type { WallClock } from '#util/clock.ts'
import type { ReviewedIdentity, TokenReviewer } from './identity.ts'

const MAX_KEY_SET_LENGTH = 256 * 1024
/** Allowed signature algorithms. The token's `alg` header must also match the key. */
const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA']
/** Allowed clock skew between an edge node and the token issuer. */
const CLOCK_TOLERANCE_S = 60

const KeySet = z.object({
  keys: z
    .array(z.looseObject({ kty: z.string() }))
    .min(1)
    .max(100),
})

const name = z.string().min(1).max(253)
const Named = z.object({ name, uid: z.string().max(64) })
/** Claims that the API server puts into a pod-bound token. */
const KubernetesClaims = z.object({
  namespace: name,
  serviceaccount: Named,
  pod: Named.optional(),
  node: Named.partial({ uid: true }).optional(),
})

export function parseTokenKeys({ issuer, keySet }: TokenKeys): JSONWebKeySet {
  if (issuer === '') throw new Error('token keys: issuer is empty; expected the issuer of the cluster')
  if (keySet.length > MAX_KEY_SET_LENGTH) {
    throw new Error(
      `token keys: key_set has ${keySet.length} characters; the maximum is ${MAX_KEY_SET_LENGTH}`,
    )
  }
  const parsed = KeySet.safeParse(tryParseJson(keySet))
  if (parsed.success) return parsed.data
  throw new Error('token keys: key_set is not a JSON Web Key Set with 1 to 100 keys (RFC 7517)')
}

/** @param keys returns the latest keys, or undefined if none have arrived yet */
export function createKeyReviewer(keys: () => TokenKeys | undefined, clock: WallClock): TokenReviewer {
  return async (token) => {
    const known = keys()
    if (!known) throw new Error('the keys of the cluster are not known yet')
    const payload = await verifyToken(token, known, clock)
    return payload && toIdentity(payload)
  }
}

/** Identifies to whom the cluster issued a token, even an expired one. Never use the result to grant access. */
export function createOriginReviewer(readKeys: () => Promise<TokenKeys>, clock: WallClock): TokenReviewer {
  return async (token) => {
    const payload = await verifyToken(token, await readKeys(), clock, Number.MAX_SAFE_INTEGER)
    return payload && toIdentity(payload)
  }
}

/** Returns undefined if the token fails verification. */
async function verifyToken(
  token: string,
  keys: TokenKeys,
  clock: WallClock,
  toleranceSeconds = CLOCK_TOLERANCE_S,
): Promise<JWTPayload | undefined> {
  const keySet = createLocalJWKSet(parseTokenKeys(keys))
  try {
    const { payload } = await jwtVerify(token, keySet, {
      issuer: keys.issuer,
      audience: TOKEN_AUDIENCE,
      algorithms: ALGORITHMS,
      clockTolerance: toleranceSeconds,
      currentDate: new Date(clock.now()),
      requiredClaims: ['exp'],
    })
    return payload
  } catch (error) {
    if (error instanceof errors.JOSEError) return undefined
    throw error
  }
}

function toIdentity(payload: JWTPayload): ReviewedIdentity | undefined {
  const claims = KubernetesClaims.safeParse(payload['kubernetes.io'])
  if (!claims.success || payload.exp === undefined) return undefined
  const { namespace, serviceaccount, pod, node } = claims.data
  const username = `system:serviceaccount:${namespace}:${serviceaccount.name}`
  if (payload.sub !== username) return undefined
  const pods = { podName: pod?.name, podUid: pod?.uid, nodeName: node?.name }
  const expiresMs = (payload.exp + CLOCK_TOLERANCE_S) * 1000
  return { username, namespace, serviceAccount: serviceaccount.name, ...pods, expiresMs }
}
