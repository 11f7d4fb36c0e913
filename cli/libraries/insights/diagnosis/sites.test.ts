import { expect, it } from 'vitest'
import { DESCRIBE_NODE, DESCRIBE_SITE } from '#crds/problems/commands.ts'
import { PARTICIPANT_ADVICE } from '#crds/problems/nodes/reasons.ts'
import { listNodeProblems } from './node-groups.ts'

it.each([
  [true, DESCRIBE_SITE],
  [false, DESCRIBE_NODE],
])('advice for an unreachable participant that is a site (%s) is: %s', (isSite, command) => {
  const issues = [{ node: 'north', reason: 'NodeUnreachable', message: '', details: { isSite } }]
  expect(listNodeProblems(issues, PARTICIPANT_ADVICE, '')).toMatchObject([{ advice: { command } }])
})
