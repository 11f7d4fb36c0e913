import { expect, it } from 'vitest'
import { RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aHubState, aNode, anObservation, aParticipant, aRoundState } from '../testing/builders.ts'
import { checkConsent } from './participants/sites.ts'
import { assessSituation } from './situation.ts'

it.each([
  [['ReleaseTooOld', 'ReleaseTooOld'], 'planning'],
  [['ReleaseTooOld', 'TrainingDiverged'], 'ended'],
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
