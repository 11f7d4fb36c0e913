// The checks after each kill must detect a deliberately broken hub and edge controller.
import { expect, it } from 'vitest'
import { mutantUrl } from '../ledger/testing/mutants.ts'
import type { KillSettings } from './kill-settings.ts'
import { killAtPoints } from './kills.ts'

/** Allows for a dozen process starts on a busy machine. */
const TIMEOUT_MS = 10 * 60_000
const settings: KillSettings = {
  seed: 'short',
  participants: 4,
  controllers: 0,
  victim: 'hub',
  points: 4,
  backoff: { initialMs: 20, maximumMs: 200 },
}

const controller = { controllers: 2, victim: 'controller' } as const

it(
  'detects a hub that acknowledges an update without persisting it',
  async () => {
    // Only some kills fall between an acknowledgment and the merge. The run stops at the first such kill.
    const wrong = { ...settings, participants: 6, points: 30, preloads: [mutantUrl('forgetful')] }
    const points = await killAtPoints(wrong)
    const findings = points.flatMap((point) => point.findings)
    expect(findings).toContainEqual(expect.stringContaining('acknowledged'))
  },
  TIMEOUT_MS,
)

it(
  'detects an edge controller that ignores its persisted updates after a restart',
  async () => {
    const points = await killAtPoints({
      ...settings,
      ...controller,
      // Several kills may be needed. If a node misses the acknowledgment, it resends its update, which hides the bug.
      points: 30,
      onceAccepted: true,
      preloads: [mutantUrl('amnesiac')],
    })
    const findings = points.flatMap((point) => point.findings)
    expect(findings).toContainEqual(expect.stringContaining('asked to train again'))
  },
  TIMEOUT_MS,
)
