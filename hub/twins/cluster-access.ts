// Authenticates by TokenReview and authorizes by SubjectAccessReview.
import { decodeJwt, type JWTPayload } from 'jose'
import { TWINS_AUDIENCE, TWINS_PERMISSION } from '#federation/wire/twins-api.ts'
import { tryCall } from '#util/attempt.ts'
import type { TwinsAccess, TwinsUser } from './access.ts'

interface TokenReview {
  readonly authenticated?: boolean | undefined
  readonly audiences?: readonly string[] | undefined
  readonly user?: (Omit<TwinsUser, 'username'> & { readonly username?: string | undefined }) | undefined
}

export interface Reviews {
  token(token: string, audiences: string[]): Promise<TokenReview>
  /** @param spec of a SubjectAccessReview */
  access(spec: object): Promise<boolean>
}

export function createClusterAccess(reviews: Reviews): TwinsAccess {
  return {
    authenticate: async (token) => {
      // Unverified claims only ever refuse. They keep other audiences' tokens from costing a review.
      const { aud, exp } = readClaims(token)
      if (exp === undefined || ![aud].flat().includes(TWINS_AUDIENCE)) return undefined
      const { authenticated, audiences, user } = await reviews.token(token, [TWINS_AUDIENCE])
      if (!authenticated || !audiences?.includes(TWINS_AUDIENCE)) return undefined
      if (!user?.username?.startsWith('system:serviceaccount:')) return undefined
      return { ...user, username: user.username, expiresMs: exp * 1000 }
    },
    authorize: ({ username: user, uid, groups, extra }, { namespace, profile: name }) =>
      reviews.access({
        user,
        uid,
        groups,
        extra,
        resourceAttributes: { ...TWINS_PERMISSION, namespace, name },
      }),
  }
}

function readClaims(token: string): JWTPayload {
  return tryCall(() => decodeJwt(token)) ?? {}
}
