// Records the conditions, events and findings that users see. Update a file with `vitest -u` only to change them.
import { expect, it } from 'vitest'
import type { Condition } from '#crds/common/kubernetes.ts'
import { PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import { REASONS } from '#crds/problems/problems.ts'
import type { Row } from '#crds/problems/row.ts'
import { deriveEvents as deriveProfileEvents } from '#operator/device-profile/decide.ts'
import { deriveEvents as deriveModelEvents } from '#operator/edge-model/status.ts'
import { deriveEvents as deriveCampaignEvents } from '#operator/federated-round/status/events.ts'
import { conditionEvents, type StatusEvent } from '#operator/runtime/status-events.ts'
import type { Finding } from '../finding.ts'
import { campaign, condition, fleet, metadata, model, profile } from '../testing/objects.ts'
import { listOutcomes } from '../testing/outcomes.ts'
import { diagnose } from './diagnose.ts'

const formatEvent = ({ type, reason, note }: StatusEvent): string => `  event ${type} ${reason}: ${note}`

function formatFinding({ severity, reason, object, cause, next, command, affected }: Finding): string[] {
  return [
    `  why ${severity} ${reason} in ${object.kind}: ${cause}`,
    `    ${next}`,
    ...(command ? [`    $ ${command}`] : []),
    ...affected.map((effect) => `    affects ${effect.object.kind} ${effect.reason}`),
  ]
}

it('gives each scenario its recorded conditions, events and findings', async () => {
  const lines = listOutcomes().flatMap(([name, { status, attention, events, findings }]) => [
    name,
    ...(attention ? [`  ATTENTION ${attention}`] : []),
    ...(status.conditions ?? []).map(
      (each) => `  ${each.type} ${each.status} ${each.reason}: ${each.message}`,
    ),
    ...events.map(formatEvent),
    ...findings.flatMap(formatFinding),
  ])
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot('testdata/golden/scenarios.txt')
})

it('shows something in the ATTENTION column whenever why warns, and never when why finds nothing', () => {
  const outcomes = listOutcomes()
  const disagreeing = outcomes.filter(([, { attention, findings }]) =>
    attention ? findings.length === 0 : findings.some(({ severity }) => severity !== 'Info'),
  )
  expect(outcomes.length).toBeGreaterThan(50)
  expect(disagreeing.map(([name]) => name)).toEqual([])
})

const BUDGET = PrivacyBudgetSpec.parse({ dataset: 'digits', protects: 'Rows', epsilon: 1, delta: 1e-5 })
const KINDS = {
  FederatedRound: (conditions: Condition[]) => ({
    events: deriveCampaignEvents(undefined, { conditions }),
    objects: { campaigns: [campaign({ conditions })] },
  }),
  EdgeModel: (conditions: Condition[]) => ({
    events: deriveModelEvents(undefined, { conditions }),
    objects: { models: [model(conditions)] },
  }),
  DeviceProfile: (conditions: Condition[]) => ({
    events: deriveProfileEvents(undefined, { conditions }),
    objects: { profiles: [profile({ conditions })] },
  }),
  PrivacyBudget: (conditions: Condition[]) => ({
    events: conditionEvents('PrivacyBudget', undefined, conditions),
    objects: {
      budgets: [
        { metadata: metadata('digits'), spec: BUDGET, status: { observedGeneration: 1, conditions } },
      ],
    },
  }),
}

const TRUE_IF_BAD = ['Failed', 'Misconfigured', 'ShortNameAmbiguous', 'OutsideGuarantee', 'Drifted']
const UNKNOWN = /^(HubUnreachable|HubOutdated|\w+Starting|Importing|NoMeasurements|NotEnoughData)$/

/** The status with which the operator sets this reason. */
function getStatus(type: string, reason: string, isProblem: boolean): Condition['status'] {
  if (UNKNOWN.test(reason)) return 'Unknown'
  if (['Restored', 'AlreadyInLineage', 'RetryingRound'].includes(reason)) return 'True'
  return reason !== 'InProgress' && TRUE_IF_BAD.includes(type) === isProblem ? 'True' : 'False'
}

it.each(Object.entries(KINDS))('gives each reason of %s its recorded event and advice', async (kind, use) => {
  const rows = Object.entries<Row>(REASONS[kind as keyof typeof KINDS]).sort(([a], [b]) => (a < b ? -1 : 1))
  const lines = rows.flatMap(([reason, row]) =>
    Object.keys(row.conditions).flatMap((type) => {
      const status = getStatus(type, reason, row.advice !== undefined)
      const { events, objects } = use([condition(type, status, reason, 'MESSAGE')])
      return [
        `${reason} in ${type}`,
        ...events.map(formatEvent),
        ...diagnose(fleet(objects)).flatMap(formatFinding),
      ]
    }),
  )
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`testdata/golden/reasons-of-${kind}.txt`)
})
