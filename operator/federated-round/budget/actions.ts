// Adds the writes to accounts, and the hub's permit, to a campaign's decision. Pure. A write precedes whatever it pays
// for, and a failed write ends the reconcile, so a crash or a conflict can only leave a round charged and unused.
import type { Entry } from '#crds/privacy-budget/privacy-budget.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import {
  closeEntry,
  findEntry,
  isOver,
  planAccountWrite,
  withEntry,
} from '#operator/privacy-budget/ledger.ts'
import type { AccountWrite } from '#operator/privacy-budget/types.ts'
import { deleteAllPods } from '../deletion.ts'
import { findLostProgress } from '../restore/restore.ts'
import type { Situation } from '../situation.ts'
import type { Action, Decision, Observation } from '../types.ts'
import { assessBudgets, countStored, type Reservation, type BudgetVerdict } from './assess.ts'
import { charge, isPaid, syncWithHub } from './position.ts'

const NO_PERMIT = { run: '', round: 0 }

export function withBudgets(observed: Observation, situation: Situation, decision: Decision): Decision {
  const { hub } = observed
  const verdict = assessBudgets(observed)
  if (hub.kind !== 'known' || !verdict || situation.kind === 'ended') {
    const actions = [...withPermit(observed, decision.actions, NO_PERMIT), ...planReturn(observed)]
    return { ...decision, actions }
  }
  // The status would claim a reservation that another campaign may still win.
  if (needsRaise(verdict)) {
    const finalizer = decision.actions.filter(({ kind }) => kind === 'addFinalizer')
    return { actions: [...finalizer, ...toWrites(verdict.reservations)], requeueAfterMs: 0 }
  }
  const releases = verdict.mayProceed && isReleaseDue(observed, situation, hub.state)
  const reservations = verdict.reservations.map(({ budget, entry }) => ({
    budget,
    entry: releases && !isPaid(entry, hub.state) ? charge(entry, hub.state) : entry,
  }))
  const permit = releases ? toPermit(hub.state) : NO_PERMIT
  const actions = freesPods(situation)
    ? [...decision.actions.filter(({ kind }) => kind !== 'deletePod'), ...deleteAllPods(observed)]
    : withPermit(observed, decision.actions, permit)
  const writes = toWrites(reservations)
  // A write that pays for nothing and will probably be rejected must not hold up the rest, such as a suspension.
  const writesLast = !releases && Boolean(observed.rejectedAccounts?.size)
  return { ...decision, actions: writesLast ? [...actions, ...writes] : [...writes, ...actions] }
}

const toPermit = ({ awaitedPermit }: CampaignState): typeof NO_PERMIT =>
  awaitedPermit ? { run: awaitedPermit.run, round: awaitedPermit.round } : NO_PERMIT

function isReleaseDue({ campaign }: Observation, { kind }: Situation, state: CampaignState): boolean {
  if (campaign.spec.privacy?.guarantee?.type !== 'Nodes') return kind === 'planning' || kind === 'running'
  return kind === 'running' && state.awaitedPermit !== undefined
}

function needsRaise({ reservations, isRejected }: BudgetVerdict): boolean {
  return !isRejected && reservations.some((each) => each.entry.reserved > countStored(each))
}

const toWrites = (reservations: readonly Reservation[]): AccountWrite[] =>
  reservations.flatMap(({ budget, entry }) => planAccountWrite(budget, withEntry(budget.ledger, entry)))

/** Such a wait ends only when a person acts. */
function freesPods(situation: Situation): boolean {
  return (
    situation.kind === 'waiting' && ['PrivacyBudgetExceeded', 'GuaranteeMissing'].includes(situation.reason)
  )
}

/** Also without a budget: one may appear in mid-round, and a restored hub must not repeat a merge by itself. */
function withPermit({ campaign }: Observation, actions: Action[], permit: typeof NO_PERMIT): Action[] {
  if (campaign.spec.privacy?.guarantee?.type !== 'Nodes') return actions
  return actions.map((action) =>
    action.kind === 'applyCampaign' ? { ...action, plan: { ...action.plan, permit } } : action,
  )
}

/** Returns the unused rounds of a deleted campaign first, while the hub can still confirm them. */
export function withReturn(observed: Observation, deletion: Decision): Decision {
  return { ...deletion, actions: [...planReturn(observed), ...deletion.actions] }
}

/** Closes the entries of a campaign whose end or deletion is stored. */
function planReturn(observed: Observation): AccountWrite[] {
  const { campaign, hub, budgets } = observed
  if (!isOver(campaign) || hub.kind !== 'known') return []
  const isLost =
    findLostProgress(observed) !== undefined || findCondition(campaign, 'Failed')?.reason === 'HubDataLost'
  return (budgets?.items ?? []).flatMap((budget) => {
    const entry = findEntry(budget.ledger, campaign.uid)
    if (!entry || entry.closed) return []
    const synced = syncWithHub(entry, hub.state)
    const closed = isLost
      ? closeEntry(synced, 'Unconfirmed')
      : closeEntry(withoutUnopened(synced, hub.state), 'Settled')
    return toWrites([{ budget, entry: closed }])
  })
}

/** Round 1 is planned before the model is compiled. If that fails, the hub never assigns it. */
function withoutUnopened(entry: Entry, { current, failureReason }: CampaignState): Entry {
  const isUnopened = failureReason !== '' && !current && entry.mechanism.type === 'Rows' && entry.spent === 1
  return isUnopened ? { ...entry, spent: 0, lastRound: 0 } : entry
}
