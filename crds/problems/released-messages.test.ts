import { expect, it } from 'vitest'
import { parseCampaignDetails, parseRejection } from './released-messages.ts'

it.each([
  ['1 of 3 matching nodes can train, a round needs 2', { matchingNodes: 3, requiredUpdates: 2 }],
  [
    'timed out after 1 s (startDeadlineSeconds): 0 of 0 matching nodes can take part, a round needs 4',
    { matchingNodes: 0, requiredUpdates: 4 },
  ],
  ['round 1 received 0 of 2 required updates after 3 attempts', { receivedUpdates: 0, requiredUpdates: 2 }],
  ['EdgeModel digits not found in namespace city', {}],
])('reads the details of "%s"', (message, details) => {
  expect(parseCampaignDetails(message)).toEqual(details)
})

it.each([
  ['version 2 failed errorRate on a: measured 40 %', { version: 2, reason: 'GateFailed', gate: 'errorRate' }],
  [
    'version 3 failed on 1 node (a: ModelUnusable); maxFailedNodes is 0',
    { version: 3, reason: 'NodesFailed' },
  ],
  ['version 2 was aborted by spec.rollout.abort', { version: 2, reason: 'Aborted' }],
  ['version 2 was rejected by spec.rollout.reject', { version: 2, reason: 'Rejected' }],
  ['version 2 was rejected before the hub was restored', undefined],
])('reads the rejection in "%s"', (message, rejection) => {
  expect(parseRejection(message)).toEqual(rejection)
})
