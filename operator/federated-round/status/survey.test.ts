import { expect, it } from 'vitest'
import { aHubState, aParticipant, aRoundState, anObservation } from '#operator/testing/builders.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { decide } from '../decide.ts'
import { buildSurveyStatus } from './survey.ts'

const model = {
  uid: 'uid-model',
  admitted: 'Yes' as const,
  message: '',
  agents: [],
  data: {
    featureColumns: ['wind', 'speed'],
    featureCategories: { wind: ['N', 'S'] },
    labelClasses: ['free', 'jammed'],
  },
  survey: { columns: 2, classes: 2 },
}

it('reports the Surveying phase and includes the survey in the plan', () => {
  const current = aRoundState({ phase: Phase.SURVEYING, received: 1 })
  const { status, actions } = decide(anObservation({ model, hub: aHubState({ current }) }))
  expect(status).toMatchObject({ phase: 'Surveying', updatesProgress: '1/3' })
  expect(JSON.stringify(status)).toContain('waiting for nodes to survey their data')
  const plan = actions.find((action) => action.kind === 'applyCampaign')?.plan
  expect(plan?.training?.survey).toEqual({ minimumSamples: 20, columns: 2, classes: 2 })
})

it("reports survey statistics under the EdgeModel's column and class names", () => {
  const survey = {
    nodes: 3,
    samples: 300,
    classes: [290, 10],
    columns: [
      { count: 300, mean: 0.5, deviation: 0.5, missing: 0 },
      { count: 270, mean: 13.888_889, deviation: 2.000_01, missing: 30, coarseNodes: 1 },
    ],
  }
  const { status } = decide(anObservation({ model, hub: aHubState({ survey, current: aRoundState() }) }))
  expect(status?.survey).toEqual({
    nodes: 3,
    samples: 300,
    columns: [{ name: 'speed', mean: 13.89, deviation: 2, missing: '10.0 %', coarseNodes: 1 }],
    classes: [
      { name: 'free', samples: 290 },
      { name: 'jammed', samples: 10 },
    ],
  })
})

it('reports ColumnsDiffer for a node with different columns, even if its update was accepted', () => {
  const participants = ['a', 'b', 'c'].map((node) =>
    aParticipant(node, { updateAccepted: true, otherColumns: node === 'b' }),
  )
  const hub = aHubState({ current: aRoundState(), participants })
  const { status } = decide(anObservation({ hub }))
  expect(status?.participants?.map(({ node, reason }) => [node, reason])).toEqual([['b', 'ColumnsDiffer']])
})

it("reports the labels' mean and deviation", () => {
  const labels = { columns: [{ count: 300, mean: 4_012_345, deviation: 2.000_01, missing: 0 }] }
  const survey = { nodes: 3, samples: 300, classes: [], columns: [], labels }
  expect(buildSurveyStatus(survey).survey?.label).toEqual({ mean: 4_012_000, deviation: 2 })
})
