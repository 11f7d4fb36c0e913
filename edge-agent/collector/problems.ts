// The problems of sensors and actuators. A problem message leaves the node: it may name addresses, fields and
// manifest values, but never device data.
import type { PROBLEMS } from '#federation/wire/reports/collector-problems.ts'

/** The site's owner does not allow the served version to drive actuators. This problem is never sent to a hub. */
export const NOT_ADMITTED = 'VersionNotAdmitted'

export type ProblemReason = (typeof PROBLEMS)[number] | typeof NOT_ADMITTED

export interface Problem {
  readonly reason: ProblemReason
  readonly message: string
  /** Set if the agent's version answers no requests until it is trained. */
  readonly isUntrained?: boolean
}
