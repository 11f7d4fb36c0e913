// Computes the privacy loss of an account. Pure.
//
// Rényi curves add up over campaigns, also if a later campaign is chosen after seeing earlier results: stopping before
// the sum passes a limit is a Rényi filter (Feldman and Zrnic 2021). That theorem is for an order that is fixed in
// advance. Like other accountants, this one converts at the best order of the sum.
import { compose, epsilonOf, ORDERS, type Curve } from '#federation/privacy/accountant.ts'
import { campaignCurve, type Mechanism } from '#federation/privacy/mechanism.ts'
import type { Account, Entry, PrivacyBudgetSpec } from './privacy-budget.ts'

type Protects = PrivacyBudgetSpec['protects']

/** A guarantee for rows says nothing about a whole node. */
export const isAdmitted = (type: Protects, protects: Protects): boolean =>
  type === 'Nodes' || protects === 'Rows'

/** Undefined if an edit by hand has left the entry incomplete. */
function readMechanism({ mechanism }: Pick<Entry, 'mechanism'>): Mechanism | undefined {
  const { type, noiseMultiplier, samplingRate, stepsPerRound, evaluationNoiseMultiplier } = mechanism
  if (type === 'Nodes') return { type, noiseMultiplier }
  if (samplingRate === undefined || stepsPerRound === undefined || evaluationNoiseMultiplier === undefined)
    return undefined
  const exchange = mechanism.exchangesRows ? { exchangesRows: true as const } : {}
  return { type, noiseMultiplier, samplingRate, stepsPerRound, evaluationNoiseMultiplier, ...exchange }
}

const UNBOUNDED: Curve = ORDERS.map(() => Infinity)
const MAX_CACHED_CURVES = 1024
/** The curve of one round, by mechanism. With sampling it takes a millisecond, and every reconcile needs all. */
const roundCurves = new Map<string, Curve>()

/** The cost of some rounds of a campaign. It is linear in the rounds. An unusable entry bounds nothing. */
export function entryCurve(entry: Pick<Entry, 'mechanism'>, rounds: number, protects: Protects): Curve {
  const mechanism = readMechanism(entry)
  if (!mechanism || !isAdmitted(mechanism.type, protects)) return UNBOUNDED
  const key = JSON.stringify([mechanism, protects])
  if (roundCurves.size >= MAX_CACHED_CURVES) roundCurves.clear()
  const curve = roundCurves.get(key) ?? campaignCurve(mechanism, 1, protects)
  roundCurves.set(key, curve)
  return curve.map((value) => value * rounds)
}

export function accountCurve(
  protects: Protects,
  account: Pick<Account, 'entries' | 'folded'> | undefined,
  counted: 'reserved' | 'spent',
): Curve {
  const { entries = [], folded } = account ?? {}
  const curves = entries.map((entry) => entryCurve(entry, Math.max(entry[counted], entry.spent), protects))
  return compose(folded ? [folded.curve, ...curves] : curves)
}

export function accountEpsilon(
  { protects, delta }: PrivacyBudgetSpec,
  account: Pick<Account, 'entries' | 'folded'> | undefined,
  counted: 'reserved' | 'spent',
): number {
  return epsilonOf(accountCurve(protects, account, counted), delta)
}

/** Rounds up, so that a loss is never understated. */
export function formatEpsilon(epsilon: number, decimals: number): string {
  const scale = 10 ** decimals
  return Number.isFinite(epsilon) ? (Math.ceil(epsilon * scale) / scale).toFixed(decimals) : 'unbounded'
}
