import { expect, it } from 'vitest'

import { topicOf } from './topic.ts'

it.each([
  { text: 'traffic/{device}/minute', filter: 'traffic/+/minute', device: 1, property: undefined },
  { text: '{node}/{device}/{property}', filter: 'edge-a/+/+', device: 1, property: 2 },
  { text: 'plant/+/values/#', filter: 'plant/+/values/#', device: undefined, property: undefined },
])('$text subscribes to $filter', ({ text, ...want }) => {
  expect(topicOf(text, 'edge-a')).toEqual(want)
})
