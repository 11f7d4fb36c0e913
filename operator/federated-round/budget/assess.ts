// Decides whether a campaign fits into its budgets, and what it reserves in each. Pure.
import { getRounds, getCampaignType } from '#crds/federated-round/spec-access.ts'
import {
  accountCurve,
  describeAdmitted,
  describeProtectedEvaluators,
  entryCurve,
  findUnitConflict,
  formatEpsilon,
  isAdmitted,
} from '#crds/privacy-budget/account.ts'
import { MAX_ENTRIES, type Entry } from '#crds/privacy-budget/privacy-budget.ts'
import { describeUnconfirmed } from '#crds/privacy-budget/unconfirmed.ts'
import { countOf } from '#util/text/count.ts'
import { campaignProblem } from '#crds/problems/problems.ts'
import { compose, epsilonOf } from '#federation/privacy/accountant.ts'
import { getUnit } from '#federation/privacy/unit.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'
import { createEntry, findEntry, isTooNew } from '#operator/privacy-budget/ledger.ts'
import type { Budget } from '#operator/privacy-budget/types.ts'
import type { ConditionState } from '#operator/runtime/conditions.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import { getRevision } from '../revision.ts'
import { isFresh } from '../rejections.ts'
import type { Observation } from '../types.ts'
import { countWanted, getWorkingRound, isPaid, syncWithHub } from './position.ts'

export interface Reservation {
  budget: Budget
  /** The campaign's entry as it should be, before the next charge. */
  entry: Entry
}

export interface BudgetVerdict {
  /** BudgetAvailable. Undefined if neither a budget nor a guarantee is involved. */
  condition: ConditionState | undefined
  /** Whether the working round is paid for or reserved in every budget. */
  mayProceed: boolean
  reservations: Reservation[]
  /** The API server has just rejected a larger reservation, so these ask for no further rounds. */
  isRejected?: boolean
}

interface Demand extends Reservation {
  /** The rounds that the entry needs in all. */
  wanted: number
  /** How many of them fit. */
  fitting: number
  /** The budget's epsilon if the entry had this many rounds. */
  epsilonWith: (rounds: number) => number
}

export const hasStarted = ({ hub }: Observation): boolean =>
  hub.kind === 'known' && hub.state.current !== undefined

const denied = (reason: ConditionState['reason'], message: string): BudgetVerdict => ({
  condition: { status: 'False', reason, message },
  mayProceed: false,
  reservations: [],
})

/** Undefined while the hub is unreachable. */
export const assessBudgets = memoize((observed: Observation): BudgetVerdict | undefined => {
  const { campaign, hub, budgets: { items, problem, onEvaluators } = { items: [] } } = observed
  if (hub.kind !== 'known') return undefined
  if (problem !== undefined)
    return denied('BudgetUnreadable', `cannot tell whether the data set has a PrivacyBudget: ${problem}`)
  if (onEvaluators)
    return denied('GuaranteeMissing', describeProtectedEvaluators(onEvaluators.name, onEvaluators.dataset))
  if (items.length === 0)
    return { condition: describeUnlimited(campaign), mayProceed: true, reservations: [] }
  const newer = items.find(isTooNew)
  if (newer)
    return denied(
      'BudgetUnreadable',
      `a newer release wrote PrivacyBudget ${newer.name}: upgrade the operator`,
    )
  const dropped = items.find(({ spec }) => spec.protects === 'Groups' && !spec.groupBy)
  if (dropped)
    return denied(
      'BudgetUnreadable',
      `PrivacyBudget ${dropped.name} has lost spec.groupBy in a rollback: save it with kubectl get -o yaml, delete it, and create it again with groupBy and the saved account`,
    )
  return findMissingGuarantee(campaign, items) ?? reserve(observed, hub.state, items)
})

function describeUnlimited({ spec }: FederatedRound): ConditionState | undefined {
  return spec.privacy?.guarantee && { status: 'True', ...campaignProblem('NotLimited', spec.dataset) }
}

function findMissingGuarantee(
  { spec }: FederatedRound,
  budgets: readonly Budget[],
): BudgetVerdict | undefined {
  const guarantee = spec.privacy?.guarantee
  const unit = guarantee && getUnit(guarantee)
  const budget = budgets.find((each) => !unit || !isAdmitted(unit, each.spec))
  if (!budget) return undefined
  const conflict = findUnitConflict(budgets)
  if (conflict !== undefined) return denied('GuaranteeMissing', `PrivacyBudget ${conflict}`)
  const { dataset, protects } = budget.spec
  const { task, hasUpdates } = getCampaignType(spec)
  const remedy = hasUpdates
    ? `create a campaign with ${describeAdmitted(budget.spec, unit)}`
    : `a task of type ${task} has no guarantee and cannot run on it`
  return denied(
    'GuaranteeMissing',
    `PrivacyBudget ${budget.name} protects the ${protects.toLowerCase()} of data set ${dataset}: ${remedy}`,
  )
}

function reserve(observed: Observation, state: CampaignState, budgets: readonly Budget[]): BudgetVerdict {
  const { campaign } = observed
  const fresh = createEntry(campaign, getRevision(observed))
  // The guarantee is unreachable, which fails the campaign.
  if (!fresh) return { condition: undefined, mayProceed: false, reservations: [] }
  const demands = budgets.map((budget) => {
    const { closed: _reopened, ...entry } = findEntry(budget.ledger, campaign.uid) ?? fresh
    return measure(budget, syncWithHub(entry, state), (synced) =>
      countWanted(synced, state, getRounds(campaign.spec)),
    )
  })
  const lacking = ({ wanted, fitting }: Demand): number => wanted - fitting
  const [tightest] = demands.filter((each) => lacking(each) > 0).sort((a, b) => lacking(b) - lacking(a))
  // A suspended campaign that has not started is often a template for retraining.
  const isTemplate = campaign.spec.suspend && !hasStarted(observed)
  const rejection = describeRejection(observed, demands)
  const isRejected = rejection !== undefined
  const reservations = demands.map(({ budget, entry, wanted, fitting }) => {
    // All or nothing before the first round. After it, a campaign keeps what it has, as far as that still fits.
    const kept = hasStarted(observed) || entry.spent > 0 ? Math.min(entry.reserved, fitting) : 0
    const reserved = Math.max(entry.spent, tightest || isTemplate || isRejected ? kept : wanted)
    return { budget, entry: { ...entry, reserved } }
  })
  return {
    condition: tightest ? describeExcess(tightest, state) : (rejection ?? describeFit(budgets, isTemplate)),
    isRejected,
    mayProceed: reservations.every(({ entry }) => isPaid(entry, state) || entry.reserved > entry.spent),
    reservations,
  }
}

export const countStored = ({ budget: { account }, entry }: Reservation): number =>
  (account && findEntry(account, entry.uid)?.reserved) ?? 0

/** Only a fresh rejection counts, so the reservation is retried once a minute. */
function describeRejection(
  { rejectedAccounts, now }: Observation,
  demands: readonly Demand[],
): ConditionState | undefined {
  for (const demand of demands) {
    const { name } = demand.budget
    const rejection = rejectedAccounts?.get(name)
    if (!rejection || !isFresh(rejection, now) || demand.wanted <= countStored(demand)) continue
    return { status: 'False', ...campaignProblem('ReservationRejected', name, rejection.message) }
  }
  return undefined
}

function measure(budget: Budget, entry: Entry, count: (entry: Entry) => number): Demand {
  const { protects, delta, epsilon } = budget.spec
  const others = budget.ledger.entries.filter(({ uid }) => uid !== entry.uid)
  const base = accountCurve(protects, { ...budget.ledger, entries: others }, 'reserved')
  const epsilonWith = (rounds: number): number =>
    epsilonOf(compose([base, entryCurve(entry, rounds, protects)]), delta)
  const wanted = count(entry)
  const isFull = others.filter(({ closed }) => closed === undefined).length >= MAX_ENTRIES
  // Bisects. What is spent counts as fitting, because it cannot be taken back.
  let fitting = entry.spent
  for (let tooMany = isFull ? 0 : wanted + 1; tooMany - fitting > 1;) {
    const middle = Math.ceil((fitting + tooMany) / 2)
    if (epsilonWith(middle) <= epsilon) fitting = middle
    else tooMany = middle
  }
  return { budget, entry, wanted, fitting, epsilonWith }
}

function describeFit(budgets: readonly Budget[], isTemplate: boolean): ConditionState | undefined {
  const names = budgets.map(({ name }) => name)
  return isTemplate ? undefined : { status: 'True', ...campaignProblem('Reserved', names) }
}

function describeExcess(demand: Demand, state: CampaignState): ConditionState {
  const { budget, entry, wanted, fitting, epsilonWith } = demand
  const { dataset, epsilon } = budget.spec
  const reason = 'PrivacyBudgetExceeded'
  if (epsilonWith(wanted) <= epsilon) {
    const message = `PrivacyBudget ${budget.name} already has ${MAX_ENTRIES} running campaigns: wait until one ends`
    return { status: 'False', reason, message }
  }
  const more = entry.spent > 0 ? 'more ' : ''
  const [from, to] = [entry.spent, wanted].map((rounds) => formatEpsilon(epsilonWith(rounds), 1))
  const fit = fitting === entry.spent ? `no ${more}round` : countOf(fitting - entry.spent, `${more}round`)
  const last = getWorkingRound(state) - (isPaid(entry, state) ? 0 : 1) + fitting - entry.spent
  const remedy = entry.spent > 0 && last > 0 ? `: set spec.rounds to ${last} to finish` : ''
  const message = `${countOf(wanted - entry.spent, `${more}round`)} would raise data set ${dataset} from epsilon ${from} to ${to}; the limit is ${epsilon}; ${fit} would fit${remedy}`
  const unconfirmed = describeUnconfirmed(budget.spec, budget.ledger)
  const cause = unconfirmed ? `; in PrivacyBudget ${budget.name}, ${unconfirmed}` : ''
  return { status: 'False', reason, message: message + cause }
}
