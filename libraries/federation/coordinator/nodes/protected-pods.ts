// The handshake with the pods of a private or masked campaign. A pod gets its settings from the operator and announces them. It
// gets work only if they equal the campaign's, and it works only if the assignment confirms that.
import { clamp } from '#federation/aggregation/clipping.ts'
import { serializeProtection, type Protection } from '#federation/privacy/settings.ts'
import { keepWarnings } from '#federation/trainer/report.ts'
import type { Assignment, EvaluationResult, ParticipantHello } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { memoize } from '#util/memoize.ts'
import { getGuarantee, getProtection, needsHandshake, type ProtectedPlan } from '../plan/protection.ts'

const describe = memoize((protection: Protection) => {
  const text = serializeProtection(protection)
  return { text, digest: computeDigest(Buffer.from(text)) }
})

export function lacksProtection(plan: ProtectedPlan, { protection }: ParticipantHello): boolean {
  return needsHandshake(plan) && protection !== describe(getProtection(plan)).text
}

export function confirmProtection(plan: ProtectedPlan): Pick<Assignment, 'protectionDigest'> {
  return needsHandshake(plan) ? { protectionDigest: describe(getProtection(plan)).digest } : {}
}

/** Keeps only what a guarantee covers, so that nothing else is stored, forwarded or quoted in an error. */
export function reduceEvaluation(plan: ProtectedPlan, result: EvaluationResult): EvaluationResult {
  const guarantee = getGuarantee(plan)
  const { noisedMetric, ...plain } = result
  if (!guarantee) return plain
  const { round, parametersDigest, columns, device, heldOutChanged, trainer } = result
  const { name, maximum } = guarantee.metric
  const value = Object.hasOwn(result.metrics, name) ? result.metrics[name] : undefined
  const kept = {
    round,
    parametersDigest,
    columns,
    device,
    heldOutChanged,
    ...(trainer && { trainer: keepWarnings(trainer) }),
  }
  if (guarantee.type === 'Rows') return { ...kept, samples: noisedMetric ? 1 : 0, metrics: {}, noisedMetric }
  // Rejecting a value would tell something about it. A node without one contributes nothing.
  const contribution = value === undefined || Number.isNaN(value) ? 0 : clamp(value, 0, maximum)
  return { ...kept, samples: 1, metrics: { [name]: contribution } }
}
