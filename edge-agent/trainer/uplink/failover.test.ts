import { describe, expect, it } from 'vitest'

import type { Parent } from '#federation/wire/generated/tributary.ts'

import {
  type FailoverEvent,
  type FailoverState,
  applyEvent,
  isSameParent,
  getFailedController,
  nextChangeMs,
  createInitialState,
} from './failover.ts'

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

const introduced = (parent: Parent): FailoverEvent => ({ kind: 'introduced', parent })
const answered: FailoverEvent = { kind: 'answered' }
const lost: FailoverEvent = { kind: 'lost' }
const dismissed: FailoverEvent = { kind: 'dismissed' }
const timePassed: FailoverEvent = { kind: 'timePassed' }

/** Events, each with its time in seconds. */
type Timeline = readonly (readonly [second: number, event: FailoverEvent])[]

function replay(events: Timeline, start = createInitialState(undefined, 0), random = 0.999): FailoverState {
  return events.reduce(
    (state, [second, event]) => applyEvent(state, event, { nowMs: second * SECOND, random }),
    start,
  )
}

/** Returns `hub` if the parent is the hub, or else the controller's epoch. */
function describeParent({ at, parent }: FailoverState): string | number | undefined {
  return at === 'hub' ? at : parent?.epoch
}

const restored = createInitialState({ parent: controller(3), epochs: { north: 3 } }, 0)
const FAILED_OVER: Timeline = [
  [0, introduced(controller(1))],
  [1, answered],
  [10, lost],
  [40, timePassed],
]

describe('parent selection', () => {
  const cases: { name: string; start?: FailoverState; events: Timeline; want: string | number }[] = [
    { name: 'starts at the hub', events: [], want: 'hub' },
    { name: 'stays at the hub while the hub assigns work', events: [[1, answered]], want: 'hub' },
    {
      name: 'stays at an unreachable hub if no controller is known',
      events: [
        [1, lost],
        [99, timePassed],
      ],
      want: 'hub',
    },
    {
      name: 'switches to an introduced controller immediately',
      events: [[1, introduced(controller(1))]],
      want: 1,
    },
    {
      name: 'stays at a controller while it responds',
      events: [
        [1, introduced(controller(1))],
        [2, answered],
        [3600, timePassed],
      ],
      want: 1,
    },
    {
      name: 'stays at a controller that is unresponsive for less than 30 s',
      events: [
        [1, introduced(controller(1))],
        [2, answered],
        [10, lost],
        [39, timePassed],
      ],
      want: 1,
    },
    {
      name: 'stays at a controller that responds again before the timeout',
      events: [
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
      events: [
        [1, introduced(controller(1))],
        [2, answered],
        [10, lost],
        [20, lost],
        [39.9, lost],
        [40, timePassed],
      ],
      want: 'hub',
    },
    { name: 'falls back to the hub after 30 s without a response', events: FAILED_OVER, want: 'hub' },
    {
      name: 'falls back to the hub if the controller never responds',
      events: [
        [1, introduced(controller(1))],
        [31, timePassed],
      ],
      want: 'hub',
    },
    {
      name: 'falls back to the hub immediately if the controller reports that it was replaced',
      events: [
        [1, introduced(controller(1))],
        [2, answered],
        [3, dismissed],
      ],
      want: 'hub',
    },
    {
      name: "switches to the zone's next controller without backoff",
      events: [...FAILED_OVER, [41, introduced(controller(2))]],
      want: 2,
    },
    {
      name: 'returns to a failed controller without backoff if its address has changed',
      events: [...FAILED_OVER, [41, introduced(controller(1, { address: '192.0.2.9:7443' }))]],
      want: 1,
    },
    {
      name: 'returns to a failed controller without backoff if its certificate has changed',
      events: [...FAILED_OVER, [41, introduced(controller(1, { certificate: 'new' }))]],
      want: 1,
    },
    {
      name: 'does not return to a failed controller during the backoff, even if it is introduced again',
      events: [...FAILED_OVER, [41, introduced(controller(1))], [69, timePassed]],
      want: 'hub',
    },
    {
      name: 'returns to a failed controller after the backoff if it is introduced again',
      events: [...FAILED_OVER, [41, introduced(controller(1))], [70, timePassed]],
      want: 1,
    },
    {
      name: 'does not return to a failed controller once the hub assigns work directly',
      events: [...FAILED_OVER, [41, answered], [600, timePassed]],
      want: 'hub',
    },
    {
      name: 'ignores a controller of an earlier epoch',
      events: [
        [1, introduced(controller(2))],
        [2, answered],
        [3, introduced(controller(1))],
      ],
      want: 2,
    },
    {
      name: 'ignores a controller of an earlier epoch even after the newer one has failed',
      events: [
        [1, introduced(controller(2))],
        [31, timePassed],
        [32, introduced(controller(1))],
        [999, timePassed],
      ],
      want: 2,
    },
    {
      name: 'accepts a controller with a lower epoch from another zone',
      events: [
        [1, introduced(controller(2))],
        [31, timePassed],
        [32, introduced(controller(1, { tier: 'south' }))],
      ],
      want: 1,
    },
    {
      name: 'switches to a successor that the current controller introduces',
      events: [
        [1, introduced(controller(1))],
        [2, introduced(controller(2))],
      ],
      want: 2,
    },
    {
      name: 'starts at the hub after a restart even if a controller is persisted',
      start: restored,
      events: [],
      want: 'hub',
    },
    {
      name: 'switches to the persisted controller if the hub does not respond for 30 s',
      start: restored,
      events: [
        [29, lost],
        [30, timePassed],
      ],
      want: 3,
    },
    {
      name: 'ignores the persisted controller while the hub responds',
      start: restored,
      events: [
        [1, answered],
        [99, timePassed],
      ],
      want: 'hub',
    },
    {
      name: 'ignores a controller of an earlier epoch than the persisted one',
      start: restored,
      events: [[1, introduced(controller(2))]],
      want: 'hub',
    },
    {
      name: 'alternates between hub and controller while neither responds',
      events: [...FAILED_OVER, [41, lost], [70, timePassed], [100, timePassed]],
      want: 'hub',
    },
  ]
  it.each(cases)('$name', ({ start, events, want }) => {
    expect(describeParent(replay(events, start))).toBe(want)
  })
})

describe('backoff before retrying a controller', () => {
  /**
   * Returns successive backoff delays in seconds. The controller keeps failing, and the hub reintroduces it immediately
   * after each failure.
   */
  function measureBackoffs(count: number, random: number, whenTried: FailoverEvent[] = []): number[] {
    let state = replay([[0, introduced(controller(1))]], undefined, random)
    let nowMs = 0
    return Array.from({ length: count }, () => {
      const moment = () => ({ nowMs, random })
      for (const event of whenTried) state = applyEvent(state, event, moment())
      nowMs = nextChangeMs(state) ?? NaN
      state = applyEvent(state, timePassed, moment())
      const leftMs = nowMs
      state = applyEvent(state, introduced(controller(1)), moment())
      nowMs = nextChangeMs(state) ?? NaN
      state = applyEvent(state, timePassed, moment())
      expect(state.at).toBe('controller')
      return (nowMs - leftMs) / SECOND
    })
  }

  it('doubles up to five minutes', () => {
    expect(measureBackoffs(6, 0.99999999)).toEqual([30, 60, 120, 240, 300, 300])
  })

  it('is jittered by up to half, so that the nodes of a zone do not retry in lockstep', () => {
    expect(measureBackoffs(3, 0)).toEqual([15, 30, 60])
  })

  it('keeps growing if the controller responds only briefly on each retry', () => {
    expect(measureBackoffs(3, 0, [answered, lost])).toEqual([15, 30, 60])
  })

  it('resets after the controller has responded for a minute', () => {
    const bad = replay([...FAILED_OVER, [41, introduced(controller(1))], [70, timePassed], [71, answered]])
    const left = (seconds: number) => {
      const state = replay(
        [
          [seconds, lost],
          [seconds + 30, timePassed],
        ],
        bad,
      )
      return Math.round((state.retryAtMs - (seconds + 30) * SECOND) / SECOND)
    }
    expect([left(130), left(131)]).toEqual([60, 30])
  })
})

describe('nextChangeMs', () => {
  it.each<{ name: string; events: Timeline; want: number | undefined }>([
    { name: 'returns undefined while only the hub is known', events: [[1, lost]], want: undefined },
    {
      name: 'returns undefined while the controller responds',
      events: [
        [1, introduced(controller(1))],
        [2, answered],
      ],
      want: undefined,
    },
    {
      name: 'returns the time 30 s after the controller disconnected',
      events: [
        [1, introduced(controller(1))],
        [2, answered],
        [5, lost],
      ],
      want: 35_000,
    },
  ])('$name', ({ events, want }) => {
    expect(nextChangeMs(replay(events))).toBe(want)
  })
})

describe('getFailedController', () => {
  it.each<{ name: string; events: Timeline; start?: FailoverState; want: number | undefined }>([
    { name: 'returns the controller that timed out', events: FAILED_OVER, want: 1 },
    {
      name: 'returns undefined while connecting to a controller',
      events: [...FAILED_OVER, [41, introduced(controller(2))]],
      want: undefined,
    },
    {
      name: 'returns undefined once the hub has sent an assignment',
      events: [...FAILED_OVER, [41, answered]],
      want: undefined,
    },
    { name: 'returns undefined after a restart', events: [], start: restored, want: undefined },
  ])('$name', ({ events, start, want }) => {
    expect(getFailedController(replay(events, start))?.epoch).toBe(want)
  })
})

describe('isSameParent', () => {
  const one = replay([[1, introduced(controller(1))]])
  it.each([
    { name: 'two states at the hub', other: replay(FAILED_OVER), of: replay([]), want: true },
    { name: 'the hub and a controller', other: one, of: replay([]), want: false },
    {
      name: 'a controller before and after it responds',
      other: replay([[9, answered]], one),
      of: one,
      want: true,
    },
    {
      name: 'a controller and its successor',
      other: replay([[9, introduced(controller(2))]], one),
      of: one,
      want: false,
    },
  ])('returns $want for $name', ({ other, of, want }) => {
    expect(isSameParent(of, other)).toBe(want)
  })
})
