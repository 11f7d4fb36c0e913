// Who may read twins. On a cluster the API server decides (cluster-access.ts); a local run brings its own answers.

export interface TwinsUser {
  readonly username: string
  readonly uid?: string | undefined
  readonly groups?: readonly string[] | undefined
  readonly extra?: Readonly<Record<string, readonly string[]>> | undefined
  /** When the token expires. Open streams end then. */
  readonly expiresMs?: number | undefined
}

export interface AccessScope {
  readonly namespace: string
  /** The name of a DeviceProfile. Absent: all profiles of the namespace. */
  readonly profile?: string | undefined
}

/** Both methods reject if they cannot decide now. The caller then gets 503, never 401 or 403. */
export interface TwinsAccess {
  /** Resolves to undefined for an invalid token. */
  authenticate(token: string): Promise<TwinsUser | undefined>
  authorize(user: TwinsUser, scope: AccessScope): Promise<boolean>
}
