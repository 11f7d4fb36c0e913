/*
 * Checks a merged sum against the ledger and the commit record. Acknowledged updates must appear exactly once, and
 * unanswered updates at most once. Unsent or permanently rejected updates must not appear.
 */

/** One participant's uploads and responses in one round. */
export interface Entry {
  /** Digests whose upload was started. */
  readonly sent: ReadonlySet<string>
  /** Acknowledged digests. A controller's ack is included only if the node sent one update and did not give up. */
  readonly acknowledged: ReadonlySet<string>
  /** Digests that were permanently rejected, because the round had closed or another update was accepted. */
  readonly refused: ReadonlySet<string>
  /** True if an update was acknowledged and the node did not give up. One of its updates must then be merged. */
  readonly owed: boolean
}

export interface Merged {
  /** The unnormalized sum: integers, up to float32 rounding error. */
  readonly sum: readonly number[]
  /** The updates listed in the commit record. */
  readonly committed: readonly { readonly participant: number; readonly digest: string }[]
}

export interface Finding {
  readonly kind: 'lost' | 'twice' | 'notSent' | 'refusedYetCounted' | 'otherBytes' | 'payload' | 'record'
  readonly detail: string
}

/** Maximum distance of a sum element from an integer. Float32 rounding error stays below 0.01. */
const TOLERANCE = 0.1

/** @param entries indexed by participant */
export function checkMerge(
  entries: readonly Entry[],
  merged: Merged,
  getVector: (participant: number, digest: string) => Float32Array,
): Finding[] {
  const findings = entries.flatMap((entry, participant) => checkParticipant(entry, participant, merged))
  // The expected payload can only be computed once the committed digests are known to be correct.
  if (findings.length > 0) return findings
  return checkPayload(entries.length, merged, getVector)
}

function checkParticipant(entry: Entry, participant: number, { sum, committed }: Merged): Finding[] {
  const value = sum[participant] ?? Number.NaN
  const count = Math.round(value)
  const finding = (kind: Finding['kind'], detail: string): Finding[] => [
    { kind, detail: `participant ${participant}: ${detail}` },
  ]
  if (!isNear(value, count)) return finding('payload', `element ${participant} of the sum is ${value}`)
  if (count > 1) return finding('twice', `counted ${count} times`)
  if (count < 0) return finding('payload', `counted ${count} times`)
  const digests = committed.filter((one) => one.participant === participant).map(({ digest }) => digest)
  if (digests.length !== count)
    return finding('record', `counted ${count} times, but the commit record lists ${digests.length}`)
  const [digest] = digests
  const problem = findViolation(entry, digest)
  return problem ? finding(...problem) : []
}

/** @param counted digest of the merged update, if any */
function findViolation(
  { sent, acknowledged, refused, owed }: Entry,
  counted: string | undefined,
): [Finding['kind'], string] | undefined {
  const [first, second] = acknowledged
  if (second !== undefined) return ['otherBytes', `${[...acknowledged].join(' and ')} were both acknowledged`]
  if (counted === undefined) {
    if (first !== undefined) return ['lost', `${first} was acknowledged but not counted`]
    return owed ? ['lost', 'no acknowledged update was counted'] : undefined
  }
  if (first !== undefined && first !== counted) {
    return ['otherBytes', `${first} was acknowledged but ${counted} was counted`]
  }
  if (!sent.has(counted)) return ['notSent', `${counted} was counted but never sent`]
  if (refused.has(counted)) return ['refusedYetCounted', `${counted} was permanently rejected but counted`]
  return undefined
}

function checkPayload(
  participants: number,
  { sum, committed }: Merged,
  getVector: (participant: number, digest: string) => Float32Array,
): Finding[] {
  const expected = new Array<number>(sum.length).fill(0)
  for (const { participant, digest } of committed) {
    getVector(participant, digest).forEach((value, at) => (expected[at] = (expected[at] ?? 0) + value))
  }
  const wrong = expected.findIndex((value, at) => !isNear(sum[at] ?? Number.NaN, value))
  if (wrong < 0) return []
  const part = wrong < participants ? 'count' : 'payload'
  return [
    { kind: 'payload', detail: `${part} at index ${wrong}: got ${sum[wrong]}, expected ${expected[wrong]}` },
  ]
}

function isNear(value: number, integer: number): boolean {
  return Math.abs(value - integer) < TOLERANCE
}
