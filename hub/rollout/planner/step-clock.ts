// Measures the time that counts toward a step's progress deadline. Waits that the user ordered do not count, and
// neither does the time for which the hub was down. Pure.
import type { Candidate } from './progress.ts'
import type { StepWait } from './step-completion.ts'
import type { Plan, PlannerInput } from './types.ts'

type StepClock = NonNullable<Candidate['clock']>
type Context = Pick<PlannerInput, 'spec' | 'nowMs' | 'startedMs'>

/**
 * A rollout that only waits should leave the disk alone. The hub persists a running clock this many times until the
 * deadline, and at most once a minute. A restart loses the time since then, which only delays the report of a stall.
 */
const CHECKPOINTS = 10
const MIN_CHECKPOINT_MS = 60_000
/** A replacement canary soaks too. Further soaking counts, because restarting agents could otherwise soak forever. */
const FREE_SOAKS = 2

/** Returns the step's clock and the state to report for a wait. */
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

/** `leftMs` is the time until the deadline, and `freeMs` is the soak time that is still free. */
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
  // The end of the deadline is persisted at once, so that it outlasts a restart. The time after it is not.
  const checkpointMs = Math.max(MIN_CHECKPOINT_MS, spec.progressDeadlineMs / CHECKPOINTS)
  const isCheckpoint = leftMs > 0 ? passedMs >= checkpointMs : leftMs + passedMs > 0
  const isDue = running !== before.running || (running && isCheckpoint)
  return { clock: isDue ? clock : before, leftMs, freeMs }
}
