// Explains why a link is too slow for a deadline, and which upload codec would help.
import { formatDeadline, formatSeconds } from '#util/text/duration.ts'
import { allowsUpload, type SkippedRounds } from './bytes.ts'
import { formatRate, formatSize } from './format.ts'
import { estimateRound, ROUND_TRIPS, type RoundEstimate, type RoundInput } from './round.ts'

/** Int4 comes before the milder Int8, because the estimate leaves no time for training. */
const REMEDIES = ['Int4', 'SparseTernary'] as const

/**
 * Such as "uploading 6.7 MB at 2.5 kB/s takes 44 min, the deadline is 10 min; Int4 would take 2 min".
 * Returns undefined if the estimate is within the deadline.
 */
export function explainTooSlow(
  input: RoundInput,
  deadlineSeconds: number,
  skipped: SkippedRounds = 'First',
): string | undefined {
  const estimate = estimateRound(input, skipped)
  if (estimate.seconds <= deadlineSeconds) return undefined
  const measure = estimate.upSeconds > deadlineSeconds ? 'upSeconds' : 'seconds'
  const work = measure === 'upSeconds' ? describeUpload(input, estimate) : describeRound(input, estimate)
  const problem = `${work} takes ${formatExcess(estimate[measure], deadlineSeconds)}, the deadline is ${formatDeadline(deadlineSeconds)}`
  const smaller = REMEDIES.filter((type) => allowsUpload(input.encoding, type))
    .map((type) => ({
      type,
      ...estimateRound({ ...input, encoding: { ...input.encoding, upload: { type } } }, skipped),
    }))
    .filter(({ upBytes }) => upBytes < estimate.upBytes)
  const fitting = smaller.find(({ seconds }) => seconds <= deadlineSeconds)
  if (fitting) return `${problem}; ${fitting.type} would take ${formatSeconds(fitting[measure])}`
  if (input.encoding.isExact)
    return `${problem}; histograms are sent exactly, so lower trainer.trees.depth or bins, or ${describeRaise(estimate)}`
  if (input.encoding.allowedUploads)
    return `${problem}; privacy rules out compression, so ${describeRaise(estimate)}`
  const [best] = smaller
  if (!best || measure === 'seconds') return `${problem}; no codec is enough, so ${describeRaise(estimate)}`
  const rest = `downloading ${formatSize(best.downBytes)}${skipped === 'First' ? ' for the first round' : ''}${describeLatency(best)}`
  return `${problem}; ${best.type} would take ${formatSeconds(best.upSeconds)}, but ${rest} adds ${formatSeconds(best.seconds - best.upSeconds)}, so also ${describeRaise(best)}`
}

function describeRaise({ seconds }: RoundEstimate): string {
  return `raise the deadline to ${Math.ceil(seconds)} s plus the time for training`
}

function describeUpload({ link }: RoundInput, { upBytes }: RoundEstimate): string {
  return `uploading ${formatSize(upBytes)} at ${formatRate(link.upBytesPerSecond)}`
}

function describeRound(input: RoundInput, estimate: RoundEstimate): string {
  const download = `downloading ${formatSize(estimate.downBytes)} at ${formatRate(input.link.downBytesPerSecond)}`
  const upload = estimate.upBytes > 0 ? ` and ${describeUpload(input, estimate)}` : ''
  return `${download}${upload}${describeLatency(estimate)}`
}

function describeLatency({ latencySeconds }: RoundEstimate): string {
  return latencySeconds < 1
    ? ''
    : ` with ${ROUND_TRIPS} round trips of ${formatSeconds(latencySeconds / ROUND_TRIPS)}`
}

/** Rounding must not make a time that is too long look as if it fitted. */
function formatExcess(seconds: number, deadlineSeconds: number): string {
  const text = formatSeconds(seconds)
  return text === formatSeconds(deadlineSeconds) ? `${Math.ceil(seconds)} s` : text
}
