import { expect, it } from 'vitest'

import { matchesFilter, parseTopicTemplate } from './topic.ts'

it.each([
  { text: 'traffic/{device}/minute', filter: 'traffic/+/minute', device: 1, property: undefined },
  { text: '{node}/{device}/{property}', filter: 'edge-a/+/+', device: 1, property: 2 },
  { text: 'plant/+/values/#', filter: 'plant/+/values/#', device: undefined, property: undefined },
])('converts the template $text to the filter $filter', ({ text, ...want }) => {
  expect(parseTopicTemplate(text, 'edge-a')).toEqual(want)
})

it('ignores the shared subscription prefix when it indexes topic levels', () => {
  expect(parseTopicTemplate('$share/{node}/plant/{device}/{property}', 'edge-a')).toEqual({
    filter: '$share/edge-a/plant/+/+',
    device: 1,
    property: 2,
  })
})

it.each([
  ['a/+', 'a/b', true],
  ['a/+', 'a/b/c', false],
  ['a/+', 'a', false],
  ['a/#', 'a', true],
  ['a/#', 'b/c', false],
  ['$share/g/a/#', 'a/b/c', true],
])('checks whether filter %s matches topic %s (expected: %s)', (filter, topic, matches) => {
  expect(matchesFilter(filter, topic)).toBe(matches)
})
