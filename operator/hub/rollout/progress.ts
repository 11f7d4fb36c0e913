// How far a new version has come in the fleet. The hub persists this, and resumes from it after a restart.
import { z } from 'zod'

const Refusal = z.object({
  version: z.int(),
  reason: z.string(),
  message: z.string(),
  atMs: z.number(),
  /** Another version has completed its rollout since. */
  isHistory: z.boolean().optional(),
})
export type Refusal = z.infer<typeof Refusal>

const GateRecord = z.object({
  metric: z.string(),
  verdict: z.enum(['Passed', 'Failed', 'Undecided']),
  /** The share of bad answers lies between these. */
  low: z.number(),
  high: z.number(),
  total: z.number(),
  /** The measured figure and the limit, in the gate's own unit (gate-figures.ts). */
  value: z.number().optional(),
  limit: z.string().optional(),
})
export type GateRecord = z.infer<typeof GateRecord>

const Candidate = z.object({
  version: z.int(),
  step: z.int(),
  stepSinceMs: z.number(),
  /** `Step.key` of the steps up to the current one, to detect edits. Release 0.2.0 stored none. */
  stepKeys: z.array(z.string()).optional(),
  /** Agents may still report failures and counts of an earlier attempt. */
  isRetry: z.boolean().optional(),
  /** Nodes that were offline when the previous step ended, and have been since. */
  excused: z.array(z.string()).optional(),
})
export type Candidate = z.infer<typeof Candidate>

export const Progress = z.object({
  /** The version of all nodes that are not on a step. */
  stable: z.int(),
  /** The version on its way; absent: none. */
  candidate: Candidate.optional(),
  /** Rejected and aborted versions, the latest last. */
  refused: z.array(Refusal),
  /** What the gates said when the last rollout ended. */
  gates: z.array(GateRecord).optional(),
  /** Earlier stable versions, ascending: where the fleet rolls back to if the stable one is rejected. */
  previous: z.array(z.int()).optional(),
  /** The newest version that existed under a pin. Nodes that were offline still roll back from it. */
  pinnedAway: z.int().optional(),
  /** `SwitchRules.attempt`: grows with each retry. */
  attempt: z.int().optional(),
  /** The retry and promote requests that were handled, and why one had no effect. */
  handled: z.array(z.object({ key: z.string(), problem: z.string().optional() })).optional(),
})
export type Progress = z.infer<typeof Progress>

const MAXIMUM_PREVIOUS = 20

export function isRefused({ refused }: Progress, version: number): boolean {
  return refused.some((refusal) => refusal.version === version)
}

/** The versions that wait for their rollout. One below a rejected version was skipped, and does not wait. */
export function waitingVersions(versions: readonly number[], progress: Progress): number[] {
  const { stable, candidate, refused } = progress
  const passed = Math.max(stable, candidate?.version ?? 0, ...refused.map(({ version }) => version))
  return versions.filter((version) => version > passed)
}

/** The version that the fleet rolls back to if the stable one is rejected. */
export function previousStable(versions: readonly number[], progress: Progress): number | undefined {
  return progress.previous?.findLast((version) => versions.includes(version) && !isRefused(progress, version))
}

export function withStable(progress: Progress, stable: number): Progress {
  if (stable === progress.stable) return progress
  const previous = [...(progress.previous ?? []), progress.stable].filter((version) => version < stable)
  return { ...progress, stable, previous: previous.slice(-MAXIMUM_PREVIOUS) }
}

/**
 * `Progress.previous` after a restore: the stable versions that a backup remembers, up to the one that the status names.
 * @param named status.rollout.previousVersion
 */
export function restorePrevious(
  backup: Progress | undefined,
  stable: number,
  named: number | undefined,
): number[] {
  const remembered = backup ? [...(backup.previous ?? []), backup.stable] : []
  const earlier = remembered.filter((version) => version < (named ?? stable))
  return [...earlier, ...(named === undefined ? [] : [named])].slice(-MAXIMUM_PREVIOUS)
}

export function withoutCandidate({ candidate: _candidate, ...progress }: Progress): Progress {
  return progress
}

export function completeRollout(progress: Progress, version: number): Progress {
  const refused = progress.refused.map((refusal) => ({ ...refusal, isHistory: true }))
  const { gates: _gates, ...rest } = withStable(withoutCandidate(progress), version)
  return { ...rest, refused }
}

export function withRefusal(progress: Progress, refusal: Refusal): Progress {
  const rest = progress.candidate?.version === refusal.version ? withoutCandidate(progress) : progress
  return { ...rest, refused: [...progress.refused, refusal] }
}

export function withoutRefusal(progress: Progress, version: number): Progress {
  return { ...progress, refused: progress.refused.filter((refusal) => refusal.version !== version) }
}

/** Whether a rejection, an abort or a pin moves nodes off this version. Nothing else may downgrade a node. */
export function isRolledBack(progress: Progress, version: number): boolean {
  if (version === progress.candidate?.version) return false
  return isRefused(progress, version) || (version > progress.stable && version <= (progress.pinnedAway ?? 0))
}

/** Whether a node with this version is ahead of the rollout, as after the hub was restored. It keeps the version. */
export function isAhead(progress: Progress, version: number): boolean {
  return version > (progress.candidate?.version ?? progress.stable) && !isRolledBack(progress, version)
}
