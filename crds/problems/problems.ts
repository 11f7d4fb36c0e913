// Every reason that the operator may set in a condition, by kind.
import { ACCOUNT } from './account.ts'
import { findRow } from './advice.ts'
import { BUDGET } from './campaign/budget.ts'
import { PREREQUISITES } from './campaign/prerequisites.ts'
import { PROGRESS } from './campaign/progress.ts'
import { WARNINGS } from './campaign/warnings.ts'
import type { ProblemDetails } from './details.ts'
import { ADMISSION } from './model/admission.ts'
import { FEATURES } from './model/features.ts'
import { ROLLOUT } from './model/rollout.ts'
import { PROFILE } from './profile.ts'
import type { Row } from './row.ts'
import { SITE } from './site.ts'

export const REASONS = {
  FederatedRound: { ...PREREQUISITES, ...BUDGET, ...PROGRESS, ...WARNINGS },
  EdgeModel: { ...ADMISSION, ...ROLLOUT, ...FEATURES },
  DeviceProfile: PROFILE,
  PrivacyBudget: ACCOUNT,
  Site: SITE,
}

type Reasons = typeof REASONS
export type ReasonKind = keyof Reasons
export type Reason = { [Kind in ReasonKind]: keyof Reasons[Kind] }[ReasonKind]

export interface Problem {
  reason: Reason
  /** For people. No code reads it. */
  message: string
  details?: ProblemDetails | undefined
}

type Facts<T> = T extends { message: (...facts: infer All) => string } ? All : never

const describeWith =
  <Table extends Partial<Record<Reason, Row>>>(rows: Table) =>
  <R extends Reason & keyof Table>(reason: R, ...facts: Facts<Table[R]>): Problem & { reason: R } => ({
    reason,
    message: rows[reason]?.message?.(...(facts as unknown[] as never[])) ?? '',
  })

export const campaignProblem = describeWith(REASONS.FederatedRound)
export const modelProblem = describeWith(REASONS.EdgeModel)
export const profileProblem = describeWith(REASONS.DeviceProfile)
export const siteProblem = describeWith(REASONS.Site)
export const budgetProblem = describeWith(REASONS.PrivacyBudget)

/** Returns undefined for a reason that this release does not know. */
export const findReason = (kind: ReasonKind, reason: string): Row | undefined =>
  findRow<Row>(REASONS[kind], reason)

export const isValidReason = (condition: string, reason: Reason): boolean =>
  findReason('FederatedRound', reason)?.conditions[condition] !== undefined

type ConditionOf<T> = T extends Row ? keyof T['conditions'] : never
export type WarningType = Exclude<ConditionOf<(typeof WARNINGS)[keyof typeof WARNINGS]>, 'Failed'>

/** Whether a campaign's condition warns about its results, rather than saying why it does or does not run. */
export const isWarningType = (type: string): boolean =>
  type !== 'Failed' && Object.values(WARNINGS).some(({ conditions }) => Object.hasOwn(conditions, type))
