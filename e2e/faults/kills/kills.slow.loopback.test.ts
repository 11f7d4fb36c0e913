// Kills the hub and an edge controller at a few points. `make faults T=e2e/faults/kills` runs hundreds of kills and
// measures recovery time.
import { expect, it } from 'vitest'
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

it.each<{ name: string; victim: Partial<KillSettings> }>([
  { name: 'a hub', victim: {} },
  { name: 'an edge controller', victim: controller },
])(
  'resumes the round after a kill without retraining accepted updates: $name',
  async ({ victim }) => {
    const points = await killAtPoints({ ...settings, ...victim })
    expect(
      points.flatMap(({ where, findings }) => findings.map((finding) => `${where}: ${finding}`)),
    ).toEqual([])
    expect(points).toHaveLength(settings.points)
    // The test proves nothing unless some kill came after an update was accepted.
    expect(points.some(({ accepted }) => accepted > 0)).toBe(true)
  },
  TIMEOUT_MS,
)
