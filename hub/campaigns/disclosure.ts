// The allow-list of what the hub shows about a campaign with a guarantee. The campaign's state, and through it the
// round log, the exports and the operator's statuses and metrics, pass through here. The types demand a rule for every
// field, and a field without one is dropped. A field that is shown is one of these:
//
//   public   a setting, or who takes part, when, and with what error. No guarantee hides that.
//   noised   computed from accounted releases only
//   declared computed from released models and the evaluators' data, which the manifest declares as unprotected
//
// With Rows, all that a node sends is noised already, or follows from the settings.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { getGuarantee, isPrivate } from '#federation/coordinator/plan/protection.ts'
import {
  RoundState_Phase,
  type CampaignState,
  type ClippingState,
  type Conflict,
  type Divergence,
  type EvaluationSummary,
  type GroupState,
  type MaskingState,
  type ParticipantState,
  type RoundState,
  type TrainerResults,
} from '#federation/wire/generated/tributary.ts'

type Plan = Campaign['plan']
type Rule<Value> = (value: Value, plan: Plan) => Value
type Rules<Message> = { readonly [Field in keyof Required<Message>]: Rule<Message[Field]> }

const isPublic = <Value>(value: Value): Value => value
const isNoised = isPublic
const isDeclared = isPublic
const withheld = (): undefined => undefined
const onlyWithRows =
  <Value>(placeholder: Value): Rule<Value> =>
  (value, plan) =>
    getGuarantee(plan)?.type === 'Rows' ? value : placeholder

function apply<Message extends object>(rules: Rules<Message>): Rule<Message> {
  const fields = Object.keys(rules) as (keyof Message)[]
  return (message, plan) =>
    Object.fromEntries(fields.map((field) => [field, rules[field](message[field], plan)])) as Message
}

const optional =
  <Value>(rule: Rule<Value>): Rule<Value | undefined> =>
  (value, plan) =>
    value === undefined ? undefined : rule(value, plan)
const each =
  <Value>(rule: Rule<Value>): Rule<Value[]> =>
  (values, plan) =>
    values.map((value) => rule(value, plan))

const clipping = apply<ClippingState>({
  norm: isNoised,
  clipped: onlyWithRows<number | undefined>(undefined),
  capped: onlyWithRows<number | undefined>(undefined),
})

const group = apply<GroupState>({
  state: isPublic,
  members: isPublic,
  counted: isPublic,
  // Under Rows, a node counts them in an update that has its noise already.
  clampedValues: onlyWithRows<number | undefined>(undefined),
})
const masking = apply<MaskingState>({
  groups: each(group),
  ready: isPublic,
  message: isPublic,
  openMembers: isPublic,
})

const trainer = apply<TrainerResults>({ training: () => ({}), received: () => ({}), warnings: isPublic })

const round = apply<RoundState>({
  round: isPublic,
  attempt: isPublic,
  phase: isPublic,
  received: isPublic,
  wanted: isPublic,
  minimumUpdates: isPublic,
  samples: () => 0,
  metrics: isNoised,
  metricError: isPublic,
  evaluations: isPublic,
  coverage: isPublic,
  openedUnixMs: isPublic,
  deadlineUnixMs: isPublic,
  closedUnixMs: isPublic,
  parametersDigest: isNoised,
  trainingLoss: () => Number.NaN,
  participants: isPublic,
  reason: isPublic,
  message: isPublic,
  late: isPublic,
  details: withheld,
  scores: isDeclared,
  comparison: withheld,
  noMetrics: isPublic,
  partlyEvaluated: isPublic,
  enoughUpdates: isPublic,
  probing: isPublic,
  cutOff: isPublic,
  clipping: optional(clipping),
  masking: optional(masking),
  trainer: optional(trainer),
})

const summary = apply<EvaluationSummary>({
  round: isNoised,
  evaluations: isPublic,
  coverage: isPublic,
  metrics: isNoised,
  metricError: isPublic,
  details: withheld,
  scores: isDeclared,
  comparison: withheld,
})

const participant = apply<ParticipantState>({
  node: isPublic,
  connected: isPublic,
  round: isPublic,
  updateAccepted: isPublic,
  evaluated: isPublic,
  failureReason: isPublic,
  failureMessage: isPublic,
  lastSeenUnixMs: isPublic,
  // Steps follow from the number of samples.
  steps: onlyWithRows(0),
  totalSteps: onlyWithRows(0),
  trainsFrom: isPublic,
  countsNext: isPublic,
  otherColumns: isPublic,
  idleRounds: isPublic,
  retrains: isPublic,
  cutOff: isPublic,
})

// With the digest of an update, anyone could test a guess about the node's data.
const conflict = apply<Conflict>({
  round: isPublic,
  node: isPublic,
  acceptedDigest: onlyWithRows('withheld'),
  refusedDigest: onlyWithRows('withheld'),
})

const campaign = apply<CampaignState>({
  uid: isPublic,
  known: isPublic,
  namespace: isPublic,
  baseVersion: isPublic,
  // Rounds are filtered when they are built, because the round log needs them too.
  current: isNoised,
  history: isNoised,
  participants: each(participant),
  failureReason: isPublic,
  failureMessage: isPublic,
  modelUid: isPublic,
  publishedRound: isNoised,
  publishedVersion: isPublic,
  tiers: isPublic,
  conflicts: each(conflict),
  rejections: isPublic,
  uncounted: isPublic,
  survey: withheld,
  problem: isPublic,
  trainedOn: isPublic,
  completion: isNoised,
  data: withheld,
  initial: withheld,
  best: optional(summary),
  bestBy: isPublic,
  // Pods report only whether their data set is reread, and a constant number of samples.
  heldOutChangedIn: isPublic,
  // It follows from the reasons of the nodes' failures.
  divergence: optional(apply<Divergence>({ sinceRound: isPublic, lastFinite: optional(summary) })),
  mixedRound: isPublic,
  outliers: withheld,
  statistics: withheld,
  warnings: isPublic,
  podBytes: isPublic,
  trainableCount: isPublic,
  protection: isPublic,
  awaitedPermit: isPublic,
  revision: isPublic,
  supportsTasks: isPublic,
  supportsTrainers: isPublic,
  supportsProtection: isPublic,
  supportsSampleWeights: isPublic,
  supportsTrees: isPublic,
  supportsSamplingRate: isPublic,
  supportsEvaluators: isPublic,
  supportsOfflineSeconds: isPublic,
  supportsStoredClassWeights: isPublic,
  disconnected: isPublic,
  bestByScores: isPublic,
  membersChangedIn: isPublic,
  maxRounds: isPublic,
})

export function discloseCampaign(plan: Plan, state: CampaignState): CampaignState {
  return getGuarantee(plan) ? campaign(state, plan) : state
}

export function discloseRound(plan: Plan, state: RoundState): RoundState {
  if (!getGuarantee(plan)) return isPrivate(plan) ? { ...state, samples: 0, trainingLoss: Number.NaN } : state
  // Until a round is done, its metrics are a running mean without noise.
  return round(state.phase === RoundState_Phase.DONE ? state : { ...state, metrics: {} }, plan)
}
