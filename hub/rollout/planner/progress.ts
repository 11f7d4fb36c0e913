// Rollout progress and its pure transitions. The hub persists the progress and resumes from it after a restart.
import * as z from 'zod'

const Rejection = z.object({
  version: z.int(),
  reason: z.string(),
  /** The metric of the failed gate. Absent in files from release 0.3.0. */
  gate: z.string().optional(),
  message: z.string(),
  atMs: z.number(),
  /** True once another version has completed its rollout after this rejection. */
  isHistory: z.boolean().optional(),
})
export type Rejection = z.infer<typeof Rejection>

const GateRecord = z.object({
  metric: z.string(),
  verdict: z.enum(['Passed', 'Failed', 'Undecided']),
  /** Confidence interval for the rate of bad predictions. */
  low: z.number(),
  high: z.number(),
  total: z.number(),
  /** The measured value and the limit, in the unit of the gate's metric (see gate-record.ts). */
  value: z.number().optional(),
  limit: z.string().optional(),
})
export type GateRecord = z.infer<typeof GateRecord>

/** How likely it is that the candidate is the cause if a node disconnects. */
const Risk = z.enum(['High', 'Low'])
export type Risk = z.infer<typeof Risk>

const StepClock = z.object({
  waitingMs: z.number(),
  soakingMs: z.number(),
  /** Which of the two totals has been growing since `sinceMs`. Absent while the clock is stopped. */
  running: z.enum(['waitingMs', 'soakingMs']).optional(),
  sinceMs: z.number(),
})

const Candidate = z.object({
  version: z.int(),
  step: z.int(),
  stepSinceMs: z.number(),
  /** `Step.key` of each step up to the current one, used to detect edits. Absent in files from release 0.2.0. */
  stepKeys: z.array(z.string()).optional(),
  /** Agents may still report failures and counts of an earlier attempt. */
  isRetry: z.boolean().optional(),
  /** Nodes that have been offline since the step began. They do not block this step. */
  excused: z.array(z.string()).optional(),
  /** The nodes that have received the version, by their `Risk`. Absent in files from release 0.5.0. */
  risks: z.record(Risk, z.array(z.string())).optional(),
  /** The time that the step has spent waiting and soaking. Absent in files from release 0.5.0. */
  clock: StepClock.optional(),
})
export type Candidate = z.infer<typeof Candidate>

export const Progress = z.object({
  /** The version for all nodes that are not selected for the candidate. */
  stable: z.int(),
  candidate: Candidate.optional(),
  /** Rejected and aborted versions, most recent last. */
  refused: z.array(Rejection),
  /** Gate results at the end of the last rollout. */
  gates: z.array(GateRecord).optional(),
  /** Earlier stable versions, ascending. If the current one is rejected, the fleet returns to the last of them. */
  previous: z.array(z.int()).optional(),
  /** Formerly stable versions that may roll out again, ascending. A pin from 3 back to 2 displaces version 3. */
  displaced: z.array(z.int()).optional(),
  /** The newest version at the time of the pin. Nodes that missed the pin roll back from versions up to this one. */
  pinnedAway: z.int().optional(),
  /** Sent as `SwitchRules.attempt`; increases with each retry. */
  attempt: z.int().optional(),
  /** Retry and promote requests already handled. `problem` explains why a request had no effect. */
  handled: z.array(z.object({ key: z.string(), problem: z.string().optional() })).optional(),
})
export type Progress = z.infer<typeof Progress>

const MAX_PREVIOUS = 20

/** The rejection that the fleet rolls back from, until another version has completed its rollout. */
export function findRollback({ refused, stable }: Progress): Rejection | undefined {
  return refused.findLast(({ version, isHistory }) => version > stable && !isHistory)
}

export function isRejected({ refused }: Progress, version: number): boolean {
  return refused.some((rejection) => rejection.version === version)
}

/** Returns the versions queued for rollout. A version below a rejected one is skipped, unless it was stable before. */
export function listQueuedVersions(versions: readonly number[], progress: Progress): number[] {
  const { stable, candidate, refused, displaced = [] } = progress
  const current = Math.max(stable, candidate?.version ?? 0)
  const passed = Math.max(current, ...refused.map(({ version }) => version))
  const returning = displaced.filter((version) => version > current && !isRejected(progress, version))
  return versions.filter((version) => version > passed || returning.includes(version))
}

/** Returns the version to roll back to if the stable version is rejected. */
export function findPreviousStable(versions: readonly number[], progress: Progress): number | undefined {
  return progress.previous?.findLast(
    (version) => versions.includes(version) && !isRejected(progress, version),
  )
}

function listServed({ previous = [], stable }: Progress): number[] {
  return [...previous, stable]
}

export function withStable(progress: Progress, stable: number): Progress {
  if (stable === progress.stable) return progress
  // After the user has pinned the fleet from version 3 back to 2, a later rollback must not return to 3.
  const previous = listServed(progress).filter((version) => version < stable)
  const displaced = listDisplaced(progress, stable)
  return { ...progress, stable, previous: previous.slice(-MAX_PREVIOUS), displaced }
}

/** Returns `Progress.displaced` for a new stable version, or undefined if that displaces none. */
export function listDisplaced(progress: Progress, stable: number): number[] | undefined {
  const above = [...listServed(progress), ...(progress.displaced ?? [])].filter((version) => version > stable)
  return above.length > 0 ? above.slice(-MAX_PREVIOUS) : undefined
}

/** Forgets the displaced versions once another rollout starts, so that its failure does not bring them back. */
export function dropDisplaced(progress: Progress): Progress {
  const { candidate, displaced } = progress
  if (!candidate || !displaced) return progress
  return { ...progress, displaced: displaced.includes(candidate.version) ? [candidate.version] : undefined }
}

/** Rebuilds `Progress.previous` from a backup. The list ends with status.rollout.previousVersion (`named`). */
export function restorePrevious(
  backup: Progress | undefined,
  stable: number,
  named: number | undefined,
): number[] {
  const fromBackup = backup ? listServed(backup) : []
  const earlier = fromBackup.filter((version) => version < (named ?? stable))
  return [...earlier, ...(named === undefined ? [] : [named])].slice(-MAX_PREVIOUS)
}

export function enterStep(candidate: Candidate, step: number, nowMs: number): Candidate {
  return { ...candidate, step, stepSinceMs: nowMs, clock: undefined }
}

export function withoutCandidate({ candidate: _candidate, ...progress }: Progress): Progress {
  return progress
}

export function completeRollout(progress: Progress, version: number): Progress {
  const refused = progress.refused.map((rejection) => ({ ...rejection, isHistory: true }))
  const { gates: _gates, ...rest } = withStable(withoutCandidate(progress), version)
  return { ...rest, refused }
}

export function withRejection(progress: Progress, rejection: Rejection): Progress {
  const rest = progress.candidate?.version === rejection.version ? withoutCandidate(progress) : progress
  return { ...rest, refused: [...progress.refused, rejection] }
}

export function withoutRejection(progress: Progress, version: number): Progress {
  return { ...progress, refused: progress.refused.filter((rejection) => rejection.version !== version) }
}

/** Whether a rejection, an abort or a pin moves nodes off this version. Nothing else may downgrade a node. */
export function isRolledBack(progress: Progress, version: number): boolean {
  if (version === progress.candidate?.version) return false
  return isRejected(progress, version) || (version > progress.stable && version <= (progress.pinnedAway ?? 0))
}

/** Whether nodes with this version must be downgraded to the stable version. */
export function isWithdrawn(progress: Progress, version: number): boolean {
  return version > progress.stable && isRolledBack(progress, version)
}

/** Whether this version is ahead of the rollout, e.g. after a hub restore. Nodes keep such a version. */
export function isAhead(progress: Progress, version: number): boolean {
  return version > (progress.candidate?.version ?? progress.stable) && !isRolledBack(progress, version)
}
