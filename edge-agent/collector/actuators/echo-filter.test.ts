import { expect, it } from 'vitest'

import { EchoFilter } from './echo-filter.ts'

it.each([
  ['mqtt://a', 'plant/d/set', '21.5', 9_999, true],
  ['mqtt://a', 'plant/d/set', '21.5', 10_000, false],
  ['mqtt://a', 'plant/d/set', '21', 0, false],
  ['mqtt://a', 'plant/d/value', '21.5', 0, false],
  ['mqtt://b', 'plant/d/set', '21.5', 0, false],
])(
  'decides whether a message is an echo (address %s, topic %s, payload %s, after %d ms): %s',
  (...[address, topic, payload, laterMs, want]) => {
    let nowMs = 0
    const echoes = new EchoFilter(() => nowMs)
    echoes.expect('mqtt://a', 'plant/d/set', '21.5')
    nowMs = laterMs
    expect(echoes.has(address, topic, Buffer.from(payload))).toBe(want)
  },
)
