import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  Change_Kind as Kind,
  CampaignState,
  ModelState,
  ParticipantState,
  Piece,
  Plan,
  RoundState,
  StateChanges,
  type StateRequest,
} from '#federation/wire/generated/tributary.ts'
import { splitIntoPieces } from '#federation/wire/pieces.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Campaigns } from '../campaigns/campaigns.ts'
import { validateModelPlan } from '#federation/coordinator/plan/plan.ts'
import { CAMPAIGN, campaignPlan, MODEL } from '#federation/coordinator/testing/plans.ts'
import { StateCache } from '#operator/hub-client/state-cache.ts'
import { StateSync } from './state-sync.ts'
import { Model } from '../models/stored-model.ts'
import type { Models } from '../models/models.ts'
import { buildModelState } from '../models/model-state.ts'
import { modelPlan } from '../testing/scenario.ts'

const KIB = 1024
const NODES = Array.from({ length: 10_000 }, (_, i) => `ip-${10_000 + i}.eu-central-1.compute.internal`)

/** Creates a hub with one campaign. The test supplies the campaign's state. */
function createHub(state: () => CampaignState, instance = 'hub', finished = false): StateSync {
  const campaign = { plan: { finished } } as Partial<Campaign> as Campaign
  const campaigns = { get: () => campaign } as Partial<Campaigns> as Campaigns
  return new StateSync({
    instance,
    campaigns,
    models: {} as Partial<Models> as Models,
    ledger: { nodes: new Map() },
    getState: state,
  })
}

/** Reads the changes and round-trips them through the wire encoding. */
function readChanges(hub: StateSync, request: StateRequest): StateChanges {
  return StateChanges.decode(StateChanges.encode(hub.getChanges(request)).finish())
}

const node = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f')
const participant = fc
  .record({
    node,
    connected: fc.boolean(),
    round: fc.nat(2),
    idleRounds: fc.option(fc.nat(2), { nil: undefined }),
  })
  .map((state) => ParticipantState.fromPartial(state))
const participants = fc
  .uniqueArray(participant, { selector: (state) => state.node })
  .map((states) => states.sort((a, b) => (a.node < b.node ? -1 : 1)))
const step = fc.record({
  participants,
  attempt: fc.option(fc.record({ round: fc.nat(2), participants: fc.uniqueArray(node) }), { nil: undefined }),
  event: fc.constantFrom('none', 'none', 'answerLost', 'hubRestarts', 'operatorRestarts'),
})

describe('state that the operator reassembles from diffs', () => {
  it("equals the hub's state despite restarts and lost responses", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 12 }), async (steps) => {
        let state = CampaignState.fromPartial({})
        let restarts = 0
        let hub = createHub(() => state)
        let isLost = false
        const read = (request: StateRequest): Promise<StateChanges> => {
          const answer = readChanges(hub, request)
          return isLost ? Promise.reject(new Error('lost')) : Promise.resolve(answer)
        }
        let operator = new StateCache(read)
        for (const [index, { participants, attempt, event }] of steps.entries()) {
          const current = attempt && RoundState.fromPartial({ ...attempt, attempt: index + 1 })
          // Every other iteration keeps the previous attempt.
          state = { ...state, participants, current: index % 2 === 0 ? current : state.current }
          if (event === 'hubRestarts') hub = createHub(() => state, `hub-${(restarts += 1)}`)
          if (event === 'operatorRestarts') operator = new StateCache(read)
          isLost = event === 'answerLost'
          if (isLost) await expect(operator.campaign(CAMPAIGN)).rejects.toThrow('lost')
          else expect(await operator.campaign(CAMPAIGN)).toEqual(state)
        }
      }),
      { seed: 23, numRuns: 300 },
    )
  })

  it('always includes all nodes of a finished campaign, because neither side caches them', async () => {
    const state = CampaignState.fromPartial({ participants: [{ node: 'a' }] })
    const hub = createHub(() => state, 'hub', true)
    const requestedVersions: string[] = []
    const operator = new StateCache((request) => {
      requestedVersions.push(request.version)
      return Promise.resolve(readChanges(hub, request))
    })
    for (let pass = 0; pass < 3; pass++) expect(await operator.campaign(CAMPAIGN)).toEqual(state)
    expect(requestedVersions).toEqual(['', '', ''])
  })
})

describe('10,000 nodes', () => {
  let directory: string
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'tributary-fleet-'))
  })
  afterEach(async () => rm(directory, { recursive: true, force: true }))

  /** Every agent fails with a message of 512 three-byte characters. */
  async function failingModel(): Promise<Model> {
    const model = await Model.create(directory, validateModelPlan(modelPlan({ servingNodes: NODES })))
    const failure = { failureReason: 'ModelNotLoadable', failureMessage: '不'.repeat(512), failedVersion: 2 }
    const loaded = { version: 1, digest: `sha256:${'0'.repeat(64)}`, lastReportMs: 1_700_000_000_000 }
    for (const name of NODES) model.agents.report({ node: name, ...loaded, ...failure })
    return model
  }

  it('sends chunks under 512 KiB and only 50 failure messages when every node has failed', async () => {
    const model = await failingModel()
    const models = { get: () => model } as Partial<Models> as Models
    const hub = new StateSync({
      instance: 'hub',
      ledger: { nodes: new Map() },
      models,
      campaigns: {} as Partial<Campaigns> as Campaigns,
      getState: () => CampaignState.fromPartial({}),
    })
    const first = hub.getChanges({ kind: Kind.MODEL, uid: MODEL, version: '' })
    const sizes = splitIntoPieces(StateChanges.encode(first).finish()).map(
      (piece) => Piece.encode(piece).finish().byteLength,
    )
    expect(Math.max(...sizes)).toBeLessThan(512 * KIB)
    const agents = first.model?.agents ?? []
    expect(agents).toHaveLength(NODES.length)
    expect(agents.filter(({ failureMessage }) => failureMessage !== '').map((agent) => agent.node)).toEqual(
      NODES.slice(0, 50),
    )
    // An older operator receives the whole state in one message.
    expect(ModelState.encode(buildModelState(model)).finish().byteLength).toBeLessThan(3 * KIB * KIB)
    // Repeated identical reports are not changes.
    for (const { lastReportUnixMs, ...agent } of model.agents.all())
      expect(model.agents.report({ ...agent, lastReportMs: lastReportUnixMs + 30_000 })).toBe('nothing')
    const second = hub.getChanges({ kind: Kind.MODEL, uid: MODEL, version: first.version })
    expect(StateChanges.encode(second).finish().byteLength).toBeLessThan(KIB)
  })

  it('keeps each chunk under 512 KiB when a plan lists every node', () => {
    const round = {
      round: 1,
      attempt: 1,
      participants: NODES,
      minimumUpdates: 2,
      deadlineSeconds: 60,
      rounds: 3,
      population: 2,
    }
    const value = campaignPlan({
      round,
      participants: NODES.map((name) => ({ node: name, pod: `traffic-${name}` })),
    })
    const plan = Plan.encode({ kind: { $case: 'campaign', value } }).finish()
    const sizes = splitIntoPieces(plan).map((piece) => Piece.encode(piece).finish().byteLength)
    expect(sizes.length).toBeGreaterThan(1)
    expect(Math.max(...sizes)).toBeLessThan(512 * KIB)
  })
})
