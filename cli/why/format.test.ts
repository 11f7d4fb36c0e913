import { expect, it } from 'vitest'
import { diagnose } from '#insights/diagnosis/diagnose.ts'
import { HEALTHY } from '#insights/testing/diagnosis.ts'
import { campaign, fleet, model, NOW } from '#insights/testing/objects.ts'
import type { Fleet } from '../cluster/fleet.ts'
import { explainObjects } from './explanation.ts'
import { formatExplanation } from './format.ts'

function explain(objects: Parameters<typeof fleet>[0]): string {
  const snapshot = fleet(objects) as Fleet
  const explanation = explainObjects(snapshot, diagnose(snapshot), { kind: undefined, name: 'digits' })
  return formatExplanation(explanation, { now: NOW, namespace: 'city', width: Infinity })
}

it.each([
  [undefined, 'Nothing needs attention.'],
  ['pinned; v5 waits', 'Attention: pinned; v5 waits.'],
])('does not contradict the column if that says %s', (attention, headline) => {
  expect(explain({ models: [model(HEALTHY, { attention })] }).split('\n')[1]).toBe(headline)
})

it('warns of a pod that cannot run, beside one that is starting', () => {
  const participants = [
    { node: 'a', reason: 'PodPending', message: 'the training pod is starting' },
    { node: 'b', reason: 'PodPending', message: 'OOMKilled: exit code 137', details: { cause: 'OOMKilled' } },
  ]
  const text = explain({ campaigns: [campaign({ participants })] })
  expect(text).toMatch(/Warning: PodPending.*On 1 node, the training pod cannot run.*b: OOMKilled/s)
})
