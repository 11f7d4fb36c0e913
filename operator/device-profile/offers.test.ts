import { expect, it } from 'vitest'
import { parseCollectorConfig } from '#edge-agent/collector/configuration.ts'
import { CollectorReport, type OfferReport } from '#federation/wire/generated/tributary.ts'
import { OFFER_PROBLEMS } from '#federation/wire/reports/collector-problems.ts'
import { validateCollectorReport } from '#hub/fleet/collector-report.ts'
import { Collectors } from '#hub/fleet/collectors.ts'
import { aNode, T0 } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import type { CollectionView } from './observe.ts'
import { aCollection, aSensorProfile, settings } from './testing/builders.ts'

const mqtt = { address: 'mqtts://broker', topic: 'models/{node}' }
const models = [{ name: 'traffic', mqtt: { ...mqtt, secretRef: { name: 'broker' } } }]
const spec = {
  sensors: undefined,
  actuators: undefined,
  datasets: [],
  microcontrollers: { coapPort: 5683, models },
}
const profile = aSensorProfile(spec)

/** What the hub makes of one report from each node. */
function reported(...offers: Partial<OfferReport>[]): CollectionView {
  const collectors = new Collectors()
  const key = { namespace: 'city', uid: 'uid' }
  for (const [index, offer] of offers.entries()) {
    const report = CollectorReport.fromPartial({
      profile: 'uid',
      offers: { models: [{ name: 'traffic', ...offer }] },
    })
    collectors.report(key, `node-${index}`, {}, validateCollectorReport(report))
  }
  return aCollection({}, { hub: { kind: 'known', state: collectors.state(key) } })
}

const decideWith = (collection: CollectionView) =>
  decide({ now: T0, profile, nodes: [aNode('a'), aNode('b')], collection })

it('runs collectors without sensors, with the port and the Secrets', () => {
  const { actions } = decideWith(
    aCollection({}, { settings: { ...settings, agentProtection: { tokensFolder: '/t' } } }),
  )
  const pod = actions.find((action) => action.kind === 'apply')?.desired.spec?.template?.spec
  const [container] = pod?.containers ?? []
  expect(container?.ports).toEqual([{ name: 'coap', protocol: 'UDP', containerPort: 5683, hostPort: 5683 }])
  expect(pod?.volumes?.flatMap(({ secret }) => secret?.secretName ?? [])).toEqual([
    'broker',
    'tributary-agent-access',
  ])
  const text = container?.env?.find(({ name }) => name === 'TRIBUTARY_COLLECTION')?.value ?? ''
  expect(parseCollectorConfig(text).offers).toEqual({
    coapPort: 5683,
    models: [{ namespace: profile.namespace, name: 'traffic', mqtt: { ...mqtt, secret: 'broker' } }],
  })
})

it('lists the versions of a canary', () => {
  const { status } = decideWith(reported({ version: 1 }, { version: 2 }))
  expect(status.offeredVersions).toEqual([2, 1].map((version) => ({ model: 'traffic', version, nodes: 1 })))
  expect(status.conditions).toMatchObject([{ type: 'Ready' }, { type: 'ModelsOffered', status: 'True' }])
})

it.each<[string, string, CollectionView]>([
  ['CollectorsStarting', 'Unknown', reported()],
  ['CollectorsStarting', 'Unknown', reported({ version: 1 }, { version: 0 })],
  ['ModelNotFound', 'False', aCollection({}, { models: new Map() })],
  ...OFFER_PROBLEMS.map((problemReason): [string, string, CollectionView] => [
    problemReason,
    'False',
    reported({ version: 1 }, { problemReason, problemMessage: 'cause' }),
  ]),
])('reports %s', (reason, status, collection) => {
  expect(decideWith(collection).status.conditions?.at(-1)).toMatchObject({
    type: 'ModelsOffered',
    status,
    reason,
  })
})
