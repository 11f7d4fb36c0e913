// Caches the hub's model and campaign states and fetches only changes. Requests for an object run serially.
import { SerialQueue } from '#util/serial-queue.ts'
import {
  Change_Kind as Kind,
  type CampaignState,
  type ModelState,
  type PlanningState,
  type StateChanges,
  type StateRequest,
} from '#federation/wire/generated/tributary.ts'

type CachedState = Pick<StateChanges, 'version' | 'plan' | 'model' | 'campaign' | 'planning'>

const EMPTY_STATE: CachedState = { version: '', plan: '', model: undefined, campaign: undefined }

class Entry {
  readonly #read: (version: string) => Promise<StateChanges>
  readonly #requests = new SerialQueue()
  #next: Promise<CachedState> | undefined
  known = EMPTY_STATE

  constructor(read: (version: string) => Promise<StateChanges>) {
    this.#read = read
  }

  /** Callers that arrive during a request share the next request. No caller gets a state from before its call. */
  latest(): Promise<CachedState> {
    this.#next ??= this.#requests.run(async () => {
      this.#next = undefined
      const changes = await this.#read(this.known.version)
      const latest = applyChanges(this.known, changes)
      this.known = changes.version === '' ? { ...EMPTY_STATE, plan: changes.plan } : latest
      return latest
    })
    return this.#next
  }
}

export class StateCache {
  readonly #read: (request: StateRequest) => Promise<StateChanges>
  readonly #entries = new Map<string, Entry>()

  constructor(read: (request: StateRequest) => Promise<StateChanges>) {
    this.#read = read
  }

  async model(uid: string): Promise<ModelState> {
    return requireState((await this.#latest({ kind: Kind.MODEL, uid })).model)
  }

  async campaign(uid: string): Promise<CampaignState> {
    return requireState((await this.#latest({ kind: Kind.CAMPAIGN, uid })).campaign)
  }

  async planning(uid: string): Promise<PlanningState> {
    return requireState((await this.#latest({ kind: Kind.CAMPAIGN, uid, planning: true })).planning)
  }

  /** Digest of the hub's current plan, if the hub has reported it since the last plan was sent. */
  getPlanDigest(uid: string): string | undefined {
    return this.#entries.get(uid)?.known.plan
  }

  invalidatePlan(uid: string): void {
    const entry = this.#entries.get(uid)
    if (entry) entry.known = { ...entry.known, plan: '' }
  }

  forget(uid: string): void {
    this.#entries.delete(uid)
    this.#entries.delete(toKey({ uid, planning: true }))
  }

  async #latest(request: Omit<StateRequest, 'version'>): Promise<CachedState> {
    const key = toKey(request)
    const entry = this.#entries.getOrInsertComputed(
      key,
      () => new Entry((version) => this.#read({ ...request, version })),
    )
    const latest = await entry.latest()
    // The hub does not know the object.
    if (latest.version === '' && latest.plan === '') this.#entries.delete(key)
    return latest
  }
}

/** A campaign has two states under one UID. */
const toKey = ({ uid, planning }: Pick<StateRequest, 'uid' | 'planning'>): string =>
  planning ? `${uid}/planning` : uid

function requireState<State>(state: State | undefined): State {
  if (!state) throw new Error('the hub response contains no state')
  return state
}

/** Applies the changes and returns the full state, with nodes sorted by name. */
function applyChanges(known: CachedState, changes: StateChanges): CachedState {
  const { version, plan, whole, gone, model, campaign, planning } = changes
  const before = whole ? EMPTY_STATE : known
  return {
    version,
    plan,
    model: model && { ...model, agents: mergeNodeStates(before.model?.agents, model.agents, gone) },
    campaign: campaign && {
      ...campaign,
      participants: mergeNodeStates(before.campaign?.participants, campaign.participants, gone),
      current: carryOverParticipants(campaign.current, before.campaign?.current),
    },
    planning: planning && {
      ...planning,
      nodes: mergeNodeStates(before.planning?.nodes, planning.nodes, gone),
    },
  }
}

function mergeNodeStates<State extends { node: string }>(
  before: State[] = [],
  changed: readonly State[],
  gone: readonly string[],
): State[] {
  if (changed.length + gone.length === 0) return before
  const states = new Map(before.map((state) => [state.node, state]))
  for (const state of changed) states.set(state.node, state)
  for (const node of gone) states.delete(node)
  return [...states.values()].sort((a, b) => (a.node < b.node ? -1 : 1))
}

/** The hub sends an attempt's participant list only once, so carry it over. */
function carryOverParticipants(
  current: CampaignState['current'],
  before: CampaignState['current'],
): CampaignState['current'] {
  const isSame = current?.round === before?.round && current?.attempt === before?.attempt
  if (!current || !before || !isSame || current.participants.length > 0) return current
  return { ...current, participants: before.participants }
}
