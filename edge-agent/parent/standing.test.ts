import { describe, expect, it } from 'vitest'

import type { Parent } from '#federation/wire/generated/tributary.ts'

import {
  type Event,
  type Standing,
  advance,
  isSamePlace,
  leftOf,
  nextChangeMs,
  standingAtStart,
} from './standing.ts'

const SECOND = 1_000

function controller(epoch: number, changes: Partial<Parent> = {}): Parent {
  return {
    tier: 'north',
    epoch,
    address: `192.0.2.${epoch}:7443`,
    certificate: `certificate ${epoch}`,
    ...changes,
  }
}

const introduced = (parent: Parent): Event => ({ kind: 'introduced', parent })
const answered: Event = { kind: 'answered' }
const lost: Event = { kind: 'lost' }
const dismissed: Event = { kind: 'dismissed' }
const timePassed: Event = { kind: 'timePassed' }

/** Events, each with its time in seconds. */
type Story = readonly (readonly [second: number, event: Event])[]

function follow(story: Story, start = standingAtStart(undefined, 0), random = 0.999): Standing {
  return story.reduce(
    (standing, [second, event]) => advance(standing, event, { nowMs: second * SECOND, random }),
    start,
  )
}

/** `hub`, or the epoch of the controller. */
function place({ at, parent }: Standing): string | number | undefined {
  return at === 'hub' ? at : parent?.epoch
}

const remembering = standingAtStart({ parent: controller(3), epochs: { north: 3 } }, 0)
const LEFT: Story = [
  [0, introduced(controller(1))],
  [1, answered],
  [10, lost],
  [40, timePassed],
]

describe('parent selection', () => {
  const cases: { name: string; start?: Standing; story: Story; want: string | number }[] = [
    { name: 'starts at the hub', story: [], want: 'hub' },
    { name: 'stays at the hub while the hub assigns work', story: [[1, answered]], want: 'hub' },
    {
      name: 'stays at an unreachable hub if no controller is known',
      story: [
        [1, lost],
        [99, timePassed],
      ],
      want: 'hub',
    },
    {
      name: 'switches to an introduced controller immediately',
      story: [[1, introduced(controller(1))]],
      want: 1,
    },
    {
      name: 'stays at a controller while it responds',
      story: [
        [1, introduced(controller(1))],
        [2, answered],
        [3600, timePassed],
      ],
      want: 1,
    },
    {
      name: 'stays at a controller that is unresponsive for less than 30 s',
      story: [
        [1, introduced(controller(1))],
        [2, answered],
        [10, lost],
        [39, timePassed],
      ],
      want: 1,
    },
    {
      name: 'stays at a controller that responds again before the timeout',
      story: [
        [1, introduced(controller(1))],
        [2, answered],
        [10, lost],
        [39, answered],
        [41, timePassed],
      ],
      want: 1,
    },
    {
      name: 'measures the timeout from the first disconnect, not the latest retry',
      story: [
        [1, introduced(controller(1))],
        [2, answered],
        [10, lost],
        [20, lost],
        [39.9, lost],
        [40, timePassed],
      ],
      want: 'hub',
    },
    { name: 'falls back to the hub after 30 s without a response', story: LEFT, want: 'hub' },
    {
      name: 'falls back to the hub if the controller never responds',
      story: [
        [1, introduced(controller(1))],
        [31, timePassed],
      ],
      want: 'hub',
    },
    {
      name: 'falls back to the hub immediately if the controller reports that it was replaced',
      story: [
        [1, introduced(controller(1))],
        [2, answered],
        [3, dismissed],
      ],
      want: 'hub',
    },
    {
      name: "switches to the zone's next controller without backoff",
      story: [...LEFT, [41, introduced(controller(2))]],
      want: 2,
    },
    {
      name: 'returns to a failed controller without backoff if its address has changed',
      story: [...LEFT, [41, introduced(controller(1, { address: '192.0.2.9:7443' }))]],
      want: 1,
    },
    {
      name: 'returns to a failed controller without backoff if its certificate has changed',
      story: [...LEFT, [41, introduced(controller(1, { certificate: 'new' }))]],
      want: 1,
    },
    {
      name: 'does not return to a failed controller during the backoff, even if it is introduced again',
      story: [...LEFT, [41, introduced(controller(1))], [69, timePassed]],
      want: 'hub',
    },
    {
      name: 'returns to a failed controller after the backoff if it is introduced again',
      story: [...LEFT, [41, introduced(controller(1))], [70, timePassed]],
      want: 1,
    },
    {
      name: 'does not return to a failed controller once the hub assigns work directly',
      story: [...LEFT, [41, answered], [600, timePassed]],
      want: 'hub',
    },
    {
      name: 'ignores a controller of an earlier epoch',
      story: [
        [1, introduced(controller(2))],
        [2, answered],
        [3, introduced(controller(1))],
      ],
      want: 2,
    },
    {
      name: 'ignores a controller of an earlier epoch even after the newer one has failed',
      story: [
        [1, introduced(controller(2))],
        [31, timePassed],
        [32, introduced(controller(1))],
        [999, timePassed],
      ],
      want: 2,
    },
    {
      name: 'accepts a controller with a lower epoch from another zone',
      story: [
        [1, introduced(controller(2))],
        [31, timePassed],
        [32, introduced(controller(1, { tier: 'south' }))],
      ],
      want: 1,
    },
    {
      name: 'switches to a successor that the current controller introduces',
      story: [
        [1, introduced(controller(1))],
        [2, introduced(controller(2))],
      ],
      want: 2,
    },
    {
      name: 'starts at the hub after a restart even if a controller is persisted',
      start: remembering,
      story: [],
      want: 'hub',
    },
    {
      name: 'switches to the persisted controller if the hub does not respond for 30 s',
      start: remembering,
      story: [
        [29, lost],
        [30, timePassed],
      ],
      want: 3,
    },
    {
      name: 'ignores the persisted controller while the hub responds',
      start: remembering,
      story: [
        [1, answered],
        [99, timePassed],
      ],
      want: 'hub',
    },
    {
      name: 'ignores a controller of an earlier epoch than the persisted one',
      start: remembering,
      story: [[1, introduced(controller(2))]],
      want: 'hub',
    },
    {
      name: 'alternates between hub and controller while neither responds',
      story: [...LEFT, [41, lost], [70, timePassed], [100, timePassed]],
      want: 'hub',
    },
  ]
  it.each(cases)('$name', ({ start, story, want }) => {
    expect(place(follow(story, start))).toBe(want)
  })
})

describe('backoff before retrying a controller', () => {
  /** Returns successive backoffs, in seconds, for a controller that is reintroduced at once and keeps failing. */
  function pauses(count: number, random: number, whenTried: Event[] = []): number[] {
    let standing = follow([[0, introduced(controller(1))]], undefined, random)
    let nowMs = 0
    return Array.from({ length: count }, () => {
      const moment = () => ({ nowMs, random })
      for (const event of whenTried) standing = advance(standing, event, moment())
      nowMs = nextChangeMs(standing) ?? NaN
      standing = advance(standing, timePassed, moment())
      const leftMs = nowMs
      standing = advance(standing, introduced(controller(1)), moment())
      nowMs = nextChangeMs(standing) ?? NaN
      standing = advance(standing, timePassed, moment())
      expect(standing.at).toBe('controller')
      return (nowMs - leftMs) / SECOND
    })
  }

  it('doubles up to five minutes', () => {
    expect(pauses(6, 0.99999999)).toEqual([30, 60, 120, 240, 300, 300])
  })

  it('is jittered by up to half, so that the nodes of a zone do not retry in lockstep', () => {
    expect(pauses(3, 0)).toEqual([15, 30, 60])
  })

  it('keeps growing if the controller responds only briefly on each retry', () => {
    expect(pauses(3, 0, [answered, lost])).toEqual([15, 30, 60])
  })

  it('resets after the controller has responded for a minute', () => {
    const bad = follow([...LEFT, [41, introduced(controller(1))], [70, timePassed], [71, answered]])
    const left = (seconds: number) => {
      const standing = follow(
        [
          [seconds, lost],
          [seconds + 30, timePassed],
        ],
        bad,
      )
      return Math.round((standing.retryAtMs - (seconds + 30) * SECOND) / SECOND)
    }
    expect([left(130), left(131)]).toEqual([60, 30])
  })
})

describe('nextChangeMs', () => {
  it.each<{ name: string; story: Story; want: number | undefined }>([
    { name: 'returns undefined while only the hub is known', story: [[1, lost]], want: undefined },
    {
      name: 'returns undefined while the controller responds',
      story: [
        [1, introduced(controller(1))],
        [2, answered],
      ],
      want: undefined,
    },
    {
      name: 'returns the time 30 s after the controller disconnected',
      story: [
        [1, introduced(controller(1))],
        [2, answered],
        [5, lost],
      ],
      want: 35_000,
    },
  ])('$name', ({ story, want }) => {
    expect(nextChangeMs(follow(story))).toBe(want)
  })
})

describe('getFailedController', () => {
  it.each<{ name: string; story: Story; start?: Standing; want: number | undefined }>([
    { name: 'returns the controller that timed out', story: LEFT, want: 1 },
    {
      name: 'returns undefined while connecting to a controller',
      story: [...LEFT, [41, introduced(controller(2))]],
      want: undefined,
    },
    {
      name: 'returns undefined once the hub has sent an assignment',
      story: [...LEFT, [41, answered]],
      want: undefined,
    },
    { name: 'returns undefined after a restart', story: [], start: remembering, want: undefined },
  ])('$name', ({ story, start, want }) => {
    expect(leftOf(follow(story, start))?.epoch).toBe(want)
  })
})

describe('isSameParent', () => {
  const one = follow([[1, introduced(controller(1))]])
  it.each([
    { name: 'two states at the hub', other: follow(LEFT), of: follow([]), want: true },
    { name: 'the hub and a controller', other: one, of: follow([]), want: false },
    {
      name: 'a controller before and after it responds',
      other: follow([[9, answered]], one),
      of: one,
      want: true,
    },
    {
      name: 'a controller and its successor',
      other: follow([[9, introduced(controller(2))]], one),
      of: one,
      want: false,
    },
  ])('returns $want for $name', ({ other, of, want }) => {
    expect(isSamePlace(of, other)).toBe(want)
  })
})
