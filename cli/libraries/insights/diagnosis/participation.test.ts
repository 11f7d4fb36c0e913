import { expect, it } from 'vitest'
import type { Observation } from '#operator/federated-round/types.ts'
import { aCampaign, aNode, aProfile, T0 } from '#operator/testing/builders.ts'
import { aFleet } from '#operator/testing/planning.ts'
import { summarize } from '../testing/diagnosis.ts'
import { at, campaign, condition, fleet, reconciled } from '../testing/objects.ts'
import { diagnose } from './diagnose.ts'

const HOUR_MS = 3_600_000
const MODEL = {
  uid: 'uid-model',
  admitted: 'Yes',
  message: '',
  agents: [],
  parameterCount: 1_663_370,
} as const

function behind(link: object, participants: object = {}): Partial<Observation> {
  const profile = aProfile()
  return {
    campaign: aCampaign({ participants: { profiles: ['gateway'], ...participants } }),
    profiles: [{ ...profile, spec: { ...profile.spec, link } }],
    model: { ...MODEL, agents: [] },
    planning: aFleet().planning,
  }
}

it.each([
  {
    reason: 'TooSlow',
    observed: behind({ bandwidth: '1M', uploadBandwidth: '2500' }, { selection: { type: 'Random' } }),
    says: 'uploading 6.7 MB at 2.5 kB/s takes 44 min',
  },
  {
    reason: 'DataAllowanceTooSmall',
    observed: behind({ technology: 'WiFi', bytesPerDay: '1M' }),
    says: 'link.bytesPerDay',
  },
])('reports $reason once, with its nodes', ({ reason, observed, says }) => {
  expect(diagnose(fleet({ campaigns: [reconciled(observed)] }))).toMatchObject([
    {
      severity: 'Critical',
      reason,
      detail: expect.stringContaining(says) as string,
      nodes: [{ nodes: ['a', 'b', 'c'] }],
    },
  ])
})

const opensInTwelveHours = behind(
  { technology: 'WiFi' },
  { windows: [{ schedule: `0 ${new Date(T0 + 12 * HOUR_MS).getUTCHours()} * * *`, durationSeconds: 7200 }] },
)

it('does not call a campaign stuck that has waited for hours for its window', () => {
  const campaigns = [reconciled(opensInTwelveHours)]
  expect(summarize({ campaigns, now: T0 + 10 * HOUR_MS })).toEqual(['Info OutsideWindow FederatedRound'])
})

it('calls it stuck once its next start has passed', () => {
  const campaigns = [reconciled(opensInTwelveHours)]
  expect(summarize({ campaigns, now: T0 + 13 * HOUR_MS })[0]).toBe('Critical CampaignStuck FederatedRound')
})

it('does not blame nodes that are switched off outside the window', () => {
  const nodes = ['a', 'b', 'c'].map((name) => aNode(name, { ready: 'Unknown' }))
  const findings = summarize({ campaigns: [reconciled({ ...opensInTwelveHours, nodes })] })
  expect(findings).toContain('Info OutsideWindow FederatedRound')
  expect(findings.filter((finding) => finding.startsWith('Critical'))).toEqual([])
})

it('blames a failed round on the node that failed, and counts all nodes that are left out', () => {
  const issue = (node: string, reason: string) => ({ node, reason, message: '' })
  const slow = Array.from({ length: 49 }, (_, index) => issue(`slow-${index}`, 'TooSlow'))
  const retrying = campaign({
    participants: [issue('a', 'TrainingDiverged'), ...slow],
    excluded: { TooSlow: 400 },
    roundDeadline: at(600),
    conditions: [condition('Progressing', 'True', 'RetryingRound', 'received 0 of 1 required updates')],
  })
  expect(diagnose(fleet({ campaigns: [retrying] }))).toMatchObject([
    { reason: 'TrainingDiverged', detail: 'received 0 of 1 required updates' },
    { reason: 'TooSlow', severity: 'Info', cause: expect.stringContaining('On 400 nodes') as string },
  ])
})

it.each([
  { hours: 0, severity: 'Warning' },
  { hours: 25, severity: 'Info' },
])(
  'reports a node without data as $severity, $hours hours after the campaign completed',
  ({ hours, severity }) => {
    const complete = campaign({
      participants: [
        { node: 'a', reason: 'DatasetUnreadable', message: '' },
        { node: 'b', reason: 'Late', message: '' },
      ],
      conditions: [condition('Complete', 'True', 'RoundsDone')],
    })
    const command = 'kubectl tributary preflight -n city fr/digits'
    expect(diagnose(fleet({ campaigns: [complete], now: T0 + hours * HOUR_MS }))).toMatchObject([
      { reason: 'DatasetUnreadable', severity, command, nodes: [{ nodes: ['a'] }] },
    ])
  },
)
