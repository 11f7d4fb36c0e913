import { expect, it } from 'vitest'
import { API_VERSION } from '#crds/common/names.ts'
import { REASONS } from '#crds/problems/problems.ts'
import { campaign, condition, metadata, model, NOW, profile } from '#insights/testing/objects.ts'
import type { Fleet } from '../cluster/fleet.ts'
import { formatStatus } from './format.ts'
import { summarizeFleet } from './summary.ts'

const FAILURES = Object.entries<{ conditions: object; advice?: object }>(REASONS.FederatedRound)
  .filter(([, { conditions, advice }]) => advice && 'Failed' in conditions)
  .map(([reason]) => reason)

function times<T extends object>(count: number, kind: string, build: (index: number) => T) {
  return Array.from({ length: count }, (_, index) => ({
    ...build(index),
    apiVersion: API_VERSION,
    kind,
    metadata: metadata(`${kind.toLowerCase()}-${index}`),
  }))
}

const fleet: Fleet = {
  now: NOW,
  campaigns: times(200, 'FederatedRound', (index) => {
    const failure = condition('Failed', 'True', FAILURES[index % FAILURES.length] ?? '')
    return campaign(index < 100 ? { phase: 'Completed' } : { phase: 'Failed', conditions: [failure] })
  }),
  models: times(50, 'EdgeModel', () => model([], { phase: 'Ready' })),
  profiles: times(50, 'DeviceProfile', () => profile()),
}
const format = (isWide: boolean): string =>
  formatStatus(summarizeFleet(fleet, 'city'), { now: NOW, namespace: 'city', width: 120 }, isWide)

it('fits 200 campaigns with 100 failures on one screen, and counts the rest', () => {
  const text = format(false)
  expect(text.trimEnd().split('\n').length).toBeLessThanOrEqual(50)
  expect(text).toContain('Campaigns: 100 Failed, 100 Completed (6 of 200 shown; -o wide shows all)')
  expect(text).toMatch(/-o wide shows \d+ more findings/)
  expect(text).not.toMatch(/^federatedround-\d+ +Completed/m)
})

it('says that Tributary may be uninstalled if it finds neither pods nor a lease', () => {
  expect(format(false).split('\n')[1]).toContain('or Tributary is not installed and statuses are stale')
})

it('shows every object and finding with -o wide', () => {
  const text = format(true)
  expect(text.match(/^\w+-\d+ /gm)).toHaveLength(300)
  expect(text.match(/^Critical: /gm)).toHaveLength(summarizeFleet(fleet, 'city').findings.length)
})

it('names the next start and the nodes that are not asked, although neither needs attention', () => {
  const status = {
    phase: 'Waiting',
    nextStart: '2030-01-01T22:00:00Z',
    excluded: { TooSlow: 1, OutsideWindow: 9 },
  } as const
  const campaigns = times(1, 'FederatedRound', () => campaign(status))
  const summary = summarizeFleet({ now: NOW, campaigns, models: [], profiles: [] }, 'city')
  expect(formatStatus(summary, { now: NOW, namespace: 'city', width: 120 }, false)).toContain(
    '\nfederatedround-0: the next round starts at 2030-01-01T22:00:00Z; not asked: 9 OutsideWindow, 1 TooSlow\n',
  )
})

it('shows the message that the next step refers to', () => {
  const invalid = {
    ...condition('ParticipantsAvailable', 'False', 'WindowInvalid'),
    message: 'windows[1]: no',
  }
  const campaigns = times(1, 'FederatedRound', () => campaign({ phase: 'Waiting', conditions: [invalid] }))
  const summary = summarizeFleet({ now: NOW, campaigns, models: [], profiles: [] }, 'city')
  expect(formatStatus(summary, { now: NOW, namespace: 'city', width: 120 }, false)).toMatch(
    /Message.*windows\[1\]: no/,
  )
})

it('lists budgets, and warns of one that limits nothing', () => {
  const budgets = times(2, 'PrivacyBudget', (index) => ({
    spec: { dataset: index === 0 ? 'vists' : 'visits', protects: 'Rows' as const, epsilon: 5, delta: 1e-6 },
    status: {
      conditions: [
        index === 0
          ? condition('Ready', 'False', 'DatasetUnknown')
          : condition('Ready', 'True', 'WithinLimit'),
      ],
    },
  }))
  const summary = summarizeFleet({ now: NOW, campaigns: [], models: [], profiles: [], budgets }, 'city')
  const text = formatStatus(summary, { now: NOW, namespace: 'city', width: 120 }, false)
  expect(text).toContain('0 critical, 1 warning')
  expect(text).toContain('DatasetUnknown in pb/privacybudget-0')
  expect(text).toContain('No DeviceProfile has data set vists')
  expect(text).toMatch(/^privacybudget-1 +visits +Rows/m)
})
