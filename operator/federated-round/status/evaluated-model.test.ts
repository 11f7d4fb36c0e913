import { expect, it } from 'vitest'
import { AgentState, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aHubState, anObservation, aRoundState } from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'

const evaluation = { task: { type: 'Evaluation' }, rounds: undefined, training: undefined }

it.each([
  { name: 'a version that a node has personalized', spec: evaluation, version: 2, round: 3, warns: true },
  { name: 'another version', spec: evaluation, version: 3, round: 3, warns: false },
  { name: 'a version that is served as it is', spec: evaluation, version: 2, round: 0, warns: false },
  { name: 'the start of a training campaign', spec: {}, version: 2, round: 3, warns: false },
])('GlobalModelEvaluated for $name: $warns', ({ spec, version, round, warns }) => {
  const agents = [AgentState.fromPartial({ node: 'a', version, personal: { round } })]
  const current = aRoundState({ phase: Phase.DONE, evaluations: 3, metrics: { loss: 1 } })
  const { status } = decide(
    anObservation({
      campaign: aCampaign(spec),
      model: { uid: 'uid-model', admitted: 'Yes', message: '', agents },
      hub: aHubState({ baseVersion: 2, current }),
    }),
  )
  const condition = status?.conditions?.find(({ type }) => type === 'PersonalizationServed')
  expect(condition?.reason).toBe(warns ? 'GlobalModelEvaluated' : undefined)
})
