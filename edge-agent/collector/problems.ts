// The problems of sensors and actuators. A problem message leaves the node: it may name addresses, fields and
// manifest values, but never device data.
import type { PROBLEMS } from '#federation/wire/reports/collector-problems.ts'

export type ProblemReason = (typeof PROBLEMS)[number]

export interface Problem {
  readonly reason: ProblemReason
  readonly message: string
}
