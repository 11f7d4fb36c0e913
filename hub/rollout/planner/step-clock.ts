// Measures the time that counts toward a step's progress deadline. It excludes the hub's downtime, and waits that the
// user asked for, such as a pause or a rollout window. Pure.
import type { Candidate } from './progress.ts'
import type { StepWait } from './step-completion.ts'
import type { Plan, PlannerInput } from './types.ts'

type StepClock = NonNullable<Candidate['clock']>
type Context = Pick<PlannerInput, 'spec' | 'nowMs' | 'startedMs'>

/**
 * To limit disk writes, a running clock is persisted only this many times per deadline, and at most once a minute. A
 * restart loses the time since the last write, which only delays the report of a stall.
 */
const CHECKPOINTS = 10
const MIN_CHECKPOINT_MS = 60_000
/**
 * Two soak times do not count toward the deadline: one for the canaries, and one for their replacements.
 * Without a limit, agents that keep restarting would restart the soak forever, and no stall would be reported.
 */
const FREE_SOAKS = 2

/** Advances the step's clock, and returns the wait's status, or ProgressDeadlineExceeded after the deadline. */
export function applyDeadline(
  context: Context,
  candidate: Candidate,
  { isExcused, ...wait }: StepWait,
): Pick<Plan, 'reason' | 'message' | 'wakeAtMs'> & { clock: StepClock } {
  const isSoaking = wait.reason === 'Soaking'
  const running = isSoaking ? 'soakingMs' : 'waitingMs'
  const { clock, leftMs, freeMs } = advanceClock(context, candidate, isExcused ? undefined : running)
  if (isExcused || (isSoaking && freeMs > 0)) return { ...wait, clock }
  if (leftMs > 0)
    return { ...wait, clock, wakeAtMs: Math.min(wait.wakeAtMs ?? Infinity, context.nowMs + leftMs) }
  const message = `step ${candidate.step + 1} started at ${new Date(candidate.stepSinceMs).toISOString()} and has exceeded its progress deadline: ${wait.message}`
  return { ...wait, clock, reason: 'ProgressDeadlineExceeded', message }
}

/** `leftMs` is the time until the deadline. `freeMs` is the soak time that is still exempt from the deadline. */
function advanceClock(
  { spec, nowMs, startedMs = 0 }: Context,
  candidate: Candidate,
  running: StepClock['running'],
): { clock: StepClock; leftMs: number; freeMs: number } {
  const { step, stepSinceMs } = candidate
  const before = candidate.clock ?? { waitingMs: 0, soakingMs: 0, running, sinceMs: stepSinceMs }
  const passedMs = Math.max(0, nowMs - Math.max(before.sinceMs, startedMs))
  const counted = before.running && { [before.running]: before[before.running] + passedMs }
  const clock = { ...before, ...counted, running, sinceMs: nowMs }
  const freeMs = FREE_SOAKS * (spec.steps[step]?.minReadyMs ?? 0) - clock.soakingMs
  const leftMs = spec.progressDeadlineMs - clock.waitingMs + Math.min(0, freeMs)
  // Persist the clock at each checkpoint, and once when the deadline passes, so that a restart remembers the stall.
  const checkpointMs = Math.max(MIN_CHECKPOINT_MS, spec.progressDeadlineMs / CHECKPOINTS)
  const isCheckpoint = leftMs > 0 ? passedMs >= checkpointMs : leftMs + passedMs > 0
  const isDue = running !== before.running || (running && isCheckpoint)
  return { clock: isDue ? clock : before, leftMs, freeMs }
}
