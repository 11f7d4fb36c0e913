// What the schemes of a storageUri have in common.
import type { Fetch } from '../http/client.ts'
import type { RequestFile } from '../http/download.ts'

export type CredentialKind = 'https' | 'registry' | 's3' | 'huggingface'

/** The keys of a Secret, or their local equivalents. */
export type Variables = Readonly<Record<string, string>>

export interface SourceCredentials {
  /** Resolves to undefined if there are none, which means anonymous access. */
  read(kind: CredentialKind): Promise<Variables | undefined>
  /** Tells the user where these credentials belong, such as "Secret city/tributary-source-s3". */
  describe(kind: CredentialKind): string
}

export interface SourceContext {
  /** Sends a single request. It is the only way out, so it can enforce a policy. */
  readonly fetch: Fetch
  readonly variables: Variables
  readonly now: () => number
  readonly signal: AbortSignal
}

export interface ResolvedSource {
  readonly request: RequestFile
  /** The digest that the server declares for the file. */
  readonly digest?: string | undefined
  /** The storageUri with its tag or branch replaced by what that names now. */
  readonly reference?: string | undefined
}

/** The message has no secret. */
export class SourceError extends Error {
  override name = 'SourceError'
  readonly reason: string
  /** True if only a change of spec.source can help. */
  readonly isPermanent: boolean

  constructor(reason: string, message: string, { isPermanent = false } = {}) {
    super(message)
    this.reason = reason
    this.isPermanent = isPermanent
  }
}

/** Node.js would reject such a header too, but without saying which setting is wrong. */
export function assertHeaderValue(value: string, field: string): void {
  if (!/^[ -~]+$/.test(value))
    throw new SourceError('CredentialsInvalid', `${field} must be one line of printable ASCII characters`)
}
