import { describe, expect, it } from 'vitest'
import { decide } from '../federated-round/decide.ts'
import { aCampaign, aNode, anObservation, aProfile, T0 } from '../testing/builders.ts'
import { checkRelease, RELEASE } from '#federation/releases.ts'
import { SiteState } from '#federation/wire/generated/tributary.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import type { SiteCampaignStatus } from '#crds/site/site.ts'
import { digestValue } from '#federation/sites/documents.ts'
import { formatTimestamp } from '../runtime/conditions.ts'
import { selectsNode } from '../runtime/nodes.ts'
import { decideSite } from './decide.ts'

const { uid, namespace, name } = aCampaign()
const entry = { uid, namespace, name, terms: digestValue('terms'), since: formatTimestamp(T0) }
const aSite = (state: SiteCampaignStatus['state'], namespaces = [namespace]) =>
  aNode('site', { site: { uid: 's', namespaces, campaigns: [{ ...entry, state }] } })

it.each([
  [undefined, namespace, false],
  [true, 'other', false],
  [true, namespace, true],
])(
  'an empty selector with includeSites %s and a Site of namespace %s: %s',
  (includeSites, allowed, matches) => {
    expect(selectsNode({ nodeSelector: {}, includeSites }, namespace, aSite('Accepted', [allowed]))).toBe(
      matches,
    )
  },
)

it.each([
  ['Accepted', 1, 0, ['a', 'site']],
  ['Refused', 1, 0, ['a']],
  ['AwaitingApproval', 1, 0, ['a']],
  ['Offered', 1, 0, 'AwaitingApproval'],
  ['Offered', 1, 60, ['a']],
  ['AwaitingApproval', 2, 86_400, 'AwaitingApproval'],
  ['Refused', 2, 0, 'SiteRefused'],
] as const)(
  'a campaign with a node and a site that is %s needs %i updates; after %i s: %j',
  (state, minUpdates, seconds, expected) => {
    const profiles = [aProfile({ spec: { ...aProfile().spec, includeSites: true } })]
    const observed = anObservation({
      now: T0 + seconds * 1000,
      profiles,
      nodes: [aNode('a'), aSite(state)],
      campaign: aCampaign({ completion: { minUpdates } }),
    })
    const { actions, status } = decide(observed)
    const round = actions.find((action) => action.kind === 'applyCampaign')?.plan.round
    expect(round?.participants ?? findCondition({ status }, 'Ready')?.reason).toEqual(expected)
    expect(actions.filter((action) => action.kind === 'createPod').map(({ pod }) => pod.node)).not.toContain(
      'site',
    )
  },
)

describe("a Site's status", () => {
  const conditions = [
    {
      type: 'Ready',
      status: 'True' as const,
      reason: 'Connected',
      message: '',
      lastTransitionTime: entry.since,
    },
  ]
  const models = [{ namespace, name, uid, facts: {} }]
  const decideFor = (state: Partial<SiteState>, terms = 'terms', version = RELEASE) =>
    decideSite({
      models,
      now: T0,
      isNameTaken: false,
      report: undefined,
      running: [],
      assignments: [{ uid, namespace, name, isSuspended: false, terms }],
      site: {
        ...aCampaign(),
        spec: { publicKey: '', namespaces: [] },
        status: { version, conditions, campaigns: [{ ...entry, state: 'Accepted' }] },
      },
      hub: { kind: 'known', state: SiteState.create(state) },
    })
  const getStatus = (state: Partial<SiteState>, terms?: string) => decideFor(state, terms).status

  it.each([
    [{ silentMs: 39_000 }, 'Connected'],
    [{ silentMs: 40_000 }, 'Disconnected'],
  ])('for %j is %s', (state, reason) => {
    expect(getStatus(state)?.conditions).toMatchObject([{ reason }])
  })

  it.each([
    ['terms', 'Accepted'],
    ['edited terms', 'Offered'],
  ])('keeps an answer without a report only for the same terms: %s', (terms, state) => {
    expect(getStatus({}, terms)?.campaigns).toMatchObject([{ state }])
  })

  it('offers a site that is too old no campaign, but still describes the models of its actuators', () => {
    const { status, actions } = decideFor({ connected: true }, 'terms', '0.5.0')
    expect(actions).toMatchObject([{ kind: 'admit', orders: { assignments: [], models } }])
    expect(status?.campaigns).toBeUndefined()
    expect(status?.problems).toEqual([checkRelease('site', '0.5.0')])
    expect(decideFor({ connected: true }, 'terms', '0.6.0').status?.campaigns).toHaveLength(1)
  })

  it('shows a report that the site has not signed as a problem', () => {
    expect(getStatus({ report: 'forged' })?.problems).toMatchObject([{ reason: 'DocumentRejected' }])
  })
})
