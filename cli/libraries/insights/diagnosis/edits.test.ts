import { expect, it } from 'vitest'
import { campaign, condition, fleet } from '../testing/objects.ts'
import { diagnose } from './diagnose.ts'

it.each([
  ['Complete', 'RoundsDone'],
  ['Failed', 'QuorumNotReached'],
])('warns of an ignored edit long after the condition %s', (type, reason) => {
  const end = { ...condition(type, 'True', reason), lastTransitionTime: '2020-01-01T00:00:00Z' }
  const conditions = [end, condition('SpecApplied', 'False', 'EditIgnored')]
  const findings = diagnose(fleet({ campaigns: [campaign({ conditions })] }))
  expect(findings).toContainEqual(expect.objectContaining({ reason: 'EditIgnored', severity: 'Warning' }))
})
