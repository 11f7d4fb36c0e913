// Cases whose result differs on purpose from that of the previous release, such as after a fix or with a new default.
// Empty the list when a release is recorded, because the recording then has the new results.
import type { Kind } from './outcome.ts'

export interface Exception {
  readonly kind: Kind
  readonly name: string
  /** An excerpt of the entry in the changelog's unreleased section that announces the change. */
  readonly changelog: string
  /** Set if the case must now be rejected. If unset, it must be accepted with another result. */
  readonly isRejected?: true
}

const MORE_OUTPUTS = 'The metadata lists that output and `predict`'

export const EXCEPTIONS: readonly Exception[] = [
  { kind: 'models', name: 'described', changelog: MORE_OUTPUTS },
  { kind: 'models', name: 'described-with-loss', changelog: MORE_OUTPUTS },
  { kind: 'requests', name: 'GET /v2/models/described', changelog: MORE_OUTPUTS },
]
