// Computes the privacy loss of an account. Pure.
//
// Rényi curves add up over campaigns, also if a later campaign is chosen after seeing earlier results: stopping before
// the sum passes a limit is a Rényi filter (Feldman and Zrnic 2021). That theorem is for an order that is fixed in
// advance. Like other accountants, this one converts at the best order of the sum.
import { compose, epsilonOf, ORDERS, type Curve } from '#federation/privacy/accountant.ts'
import { campaignCurve, type Mechanism } from '#federation/privacy/mechanism.ts'
import { boundsUnit, describeUnit, isSameUnit, type PrivacyUnit } from '#federation/privacy/unit.ts'
import type { Account, Entry, PrivacyBudgetSpec } from './privacy-budget.ts'

type Protects = PrivacyBudgetSpec['protects']

/** A budget for groups admits no Nodes guarantee, although it can count one. */
export const isAdmitted = (unit: PrivacyUnit, budget: PrivacyUnit): boolean =>
  budget.protects === 'Groups' ? isSameUnit(unit, budget) : boundsUnit(unit, budget)

/** Completes "a campaign with …", for the author of a campaign that the budget refuses. */
export function describeAdmitted({ protects, groupBy }: PrivacyBudgetSpec, refused?: PrivacyUnit): string {
  if (protects === 'Groups')
    return `privacy.guarantee.type Rows, rows.samplingRate and rows.groupBy ${JSON.stringify(groupBy)}`
  const types = `privacy.guarantee.type ${protects === 'Rows' ? 'Rows or Nodes' : 'Nodes'}`
  if (!refused?.groupBy) return types
  return `${types} and no rows.groupBy, or ask the data's owner for a budget with protects: Groups in its place`
}

/** Returns a problem if a budget for groups shares its campaigns with one for another unit. */
export function findUnitConflict(
  budgets: readonly { name: string; spec: PrivacyUnit }[],
): string | undefined {
  const grouped = budgets.find(({ spec }) => spec.protects === 'Groups')
  const other = grouped && budgets.find(({ spec }) => !isSameUnit(spec, grouped.spec))
  return (
    other &&
    `${grouped.name} protects ${describeUnit(grouped.spec)} and ${other.name} protects ${describeUnit(other.spec)}, so no campaign fits both: ask the data's owner to keep one unit`
  )
}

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

/**
 * The cost of some rounds of a campaign. It is linear in the rounds. An unusable entry bounds nothing. In a budget for
 * groups, an entry of type Rows is about these groups, and a group costs what a row does elsewhere.
 */
export function entryCurve(entry: Pick<Entry, 'mechanism'>, rounds: number, protects: Protects): Curve {
  const mechanism = readMechanism(entry)
  if (!mechanism || (mechanism.type === 'Rows' && protects === 'Nodes')) return UNBOUNDED
  const key = JSON.stringify([mechanism, protects])
  if (roundCurves.size >= MAX_CACHED_CURVES) roundCurves.clear()
  const curve = roundCurves.get(key) ?? campaignCurve(mechanism, 1, protects === 'Nodes' ? 'Nodes' : 'Rows')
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

export function describeProtectedEvaluators(name: string, dataset: string): string {
  return `PrivacyBudget ${name} protects data set ${dataset}, but no guarantee covers the evaluators: name another data set in evaluators.dataset, or remove evaluators`
}
