import { expect, it } from 'vitest'
import { RoundState_Phase, TierNode } from '#federation/wire/generated/tributary.ts'
import {
  aCampaign,
  aHubState,
  aNode,
  anEdgeController,
  anObservation,
  aParticipant,
  aPod,
  aRoundState,
} from '../testing/builders.ts'
import { checkConsent } from './participants/sites.ts'
import { buildCampaignPlan } from './plan.ts'
import { assessSituation } from './situation.ts'

it.each([
  [['ReleaseTooOld', 'ReleaseTooOld'], 'planning'],
  [['ReleaseTooOld', ''], 'planning'],
  [['ReleaseTooOld', 'TrainingDiverged'], 'ended'],
  [['', ''], 'ended'],
  [['TrainingDiverged', 'TrainingDiverged'], 'ended'],
])('after its last attempt with the failures %j, a campaign is %s', (reasons, kind) => {
  const campaign = aCampaign({ completion: { minUpdates: 2, maxAttempts: 1, deadlineSeconds: 60 } })
  const current = aRoundState({ phase: RoundState_Phase.SHORT, received: 0, closedUnixMs: 0 })
  const participants = reasons.map((failureReason, index) =>
    aParticipant('ab'.charAt(index), { failureReason }),
  )
  expect(assessSituation(anObservation({ campaign, hub: aHubState({ current, participants }) })).kind).toBe(
    kind,
  )
})

it.each([
  ['0.5.0', 'ReleaseTooOld'],
  ['0.6.0', 'AwaitingApproval'],
  [undefined, 'AwaitingApproval'],
])('a site of release %s that has not answered is not asked because of %s', (release, reason) => {
  const site = { uid: 'uid', namespaces: [], campaigns: [], release }
  expect(checkConsent(aCampaign(), aNode('a', { site }))?.reason).toBe(reason)
})

const [OLD, PREVIOUS, CURRENT] = ['a', 'b', 'c'].map((digit) => `edge@sha256:${digit.repeat(64)}`)
const latest = (imageId: string | undefined) => ({ image: 'edge:latest', imageId })

it.each([
  { pod: { image: 'edge:0.5.0' }, controller: { image: 'edge:0.6.0' }, release: '0.5.0' },
  { pod: { image: 'edge:0.6.0' }, controller: { image: PREVIOUS }, release: undefined },
  { pod: { image: OLD }, controller: { image: PREVIOUS }, release: '' },
  { pod: { image: PREVIOUS }, controller: { image: PREVIOUS }, release: undefined },
  { pod: { image: CURRENT }, controller: { image: PREVIOUS }, release: undefined },
  { pod: latest(OLD), controller: latest(PREVIOUS), release: '' },
  { pod: { ...latest(OLD), phase: 'Pending' as const }, controller: latest(PREVIOUS), release: '' },
  { pod: latest(PREVIOUS), controller: latest(PREVIOUS), release: undefined },
  {
    pod: { ...latest(undefined), phase: 'Pending' as const },
    controller: latest(PREVIOUS),
    release: undefined,
  },
])('plans the release $release for the pod $pod behind the controller $controller', (row) => {
  const controller = anEdgeController('a', row.controller)
  const pods = ['a', 'direct'].map((node) => aPod(node, row.pod))
  const observed = anObservation({ pods, edgeControllers: [controller], edgeImage: CURRENT })
  const tiers = [TierNode.create({ pod: controller.name, nodes: ['a'] })]
  const { participants } = buildCampaignPlan(observed, { round: undefined, nodes: ['a', 'direct'], tiers })
  expect(participants.map(({ imageRelease }) => imageRelease)).toEqual([row.release, undefined])
})
