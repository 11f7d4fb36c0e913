import { expect, it } from 'vitest'
import { parseCollectorConfig } from '#edge-agent/collector/configuration.ts'
import { TwinsState } from '#federation/wire/generated/tributary.ts'
import { aNode, T0 } from '#operator/testing/builders.ts'
import { buildNodeDataset } from '../federated-round/training-pod/dataset-config.ts'
import type { NodeView } from '../runtime/types.ts'
import { buildNodeConfig } from './agent-access.ts'
import type { Models } from './observe.ts'
import { decide } from './decide.ts'
import type { CollectionView } from './observe.ts'
import { aCollection, aModelSpec, aSensorProfile, settings } from './testing/builders.ts'

const datasets = [{ name: 'traffic', sensor: 'segments', report: { model: 'traffic' } }]
const profile = aSensorProfile({ datasets, actuators: undefined })
const NODES = [aNode('a'), aNode('b')]

type Model = NonNullable<ReturnType<Models['get']>>
const serve = (matchLabels: Record<string, string>) =>
  ({ serving: { nodeSelector: { matchLabels } } }) as Model
const withModel = (changes: Model = {}): Models =>
  new Map([['traffic', { ...aModelSpec('speed'), ...serve({}), ...changes }]])
const withTwins = (twins: Partial<TwinsState> = {}, changes: Partial<CollectionView> = {}) =>
  aCollection(
    { twins: TwinsState.create({ planDigest: 'old', ...twins }) },
    { models: withModel(), ...changes },
  )

const findPlan = ({ actions }: ReturnType<typeof decide>) =>
  actions.find((action) => action.kind === 'applyTwinPlan')?.plan
const problem = (reason: string) => ({
  troubled: 1,
  problems: [{ node: 'a', source: 'traffic', reason, message: 'text' }],
})
const silentB = { silentNodes: 1, silent: ['b'] }

it.each<[string, string, CollectionView, Partial<NodeView>?]>([
  ['True Reporting', 'from all nodes', withTwins()],
  [
    'False ModelNotFound',
    'data set traffic: EdgeModel traffic not found',
    withTwins({}, { models: new Map() }),
  ],
  ['False ModelMismatch', 'needs rain', withTwins({}, { models: withModel(aModelSpec('rain')) })],
  [
    'False ModelNotServed',
    'has no spec.serving',
    withTwins({}, { models: withModel({ serving: undefined }) }),
  ],
  [
    'False ModelNotServed',
    'is not served on a:',
    withTwins({}, { models: withModel(serve({ gpu: 'yes' })) }),
    { labels: { site: 'north', gpu: 'yes' } },
  ],
  ['False AgentUnreachable', '1 node: a: traffic: text', withTwins(problem('AgentUnreachable'))],
  ['False TwinsDropped', 'a: traffic: text', withTwins(problem('TwinsDropped'))],
  ['False NodesSilent', '1 of 2 nodes send no twins: b', withTwins({ ...silentB, stale: 3 })],
  ['False NodesSilent', 'stale or missing', withTwins(silentB), { ready: 'Unknown' }],
  ['Unknown CollectorsStarting', 'see DaemonSet gateway-collector', withTwins(silentB)],
  ['True Reporting', '', withTwins(silentB), { taints: [{ key: 'reserved', effect: 'NoSchedule' }] }],
  ['False NoPredictions', 'no device of traffic', withTwins({ unpredicted: ['traffic'] })],
  [
    'False ReleaseTooOld',
    'a: too old',
    aCollection(
      { problems: [{ node: 'a', source: 'collector', reason: 'ReleaseTooOld', message: 'too old' }] },
      { models: withModel() },
    ),
  ],
])('sets Reporting to %s: "%s"', (verdict, text, collection, nodeB = {}) => {
  const { status } = decide({ now: T0, profile, nodes: [aNode('a'), aNode('b', nodeB)], collection })
  const found = status.conditions?.find(({ type }) => type === 'Reporting')
  expect(`${found?.status} ${found?.reason}`).toBe(verdict)
  expect(found?.message).toContain(text)
})

it('sends the hub a plan until it has it, and again only if the selected nodes change', () => {
  const plan = findPlan(decide({ now: T0, profile, nodes: NODES, collection: withTwins() }))
  expect(plan).toMatchObject({
    name: 'gateway',
    daemonSet: 'gateway-collector',
    nodes: ['a', 'b'],
    datasets: [{ name: 'traffic', model: 'traffic' }],
  })
  const collection = withTwins({ planDigest: plan?.digest ?? '' })
  const replan = (nodes: NodeView[]) => findPlan(decide({ now: T0, profile, nodes, collection }))?.nodes
  expect(replan([aNode('b', { ready: 'Unknown' }), aNode('a')])).toBeUndefined()
  expect(replan([aNode('a')])).toEqual(['a'])
})

it('keeps status.twins until the hub has removed the twins of a profile without sensors', () => {
  const bare = aSensorProfile({ datasets: [], sensors: undefined, actuators: undefined })
  const before = decide({
    now: T0,
    profile: bare,
    nodes: NODES,
    collection: withTwins({ total: 4, dropped: { invalid: 2 } }),
  })
  expect(findPlan(before)).toMatchObject({ uid: bare.uid, datasets: [] })
  expect(before.status.twins).toEqual({
    total: 4,
    stale: 0,
    predicted: 0,
    silentNodes: 0,
    dropped: { invalid: 2 },
  })
  const after = decide({ now: T0, profile: bare, nodes: NODES, collection: withTwins({ planDigest: '' }) })
  expect([findPlan(after), after.status.twins]).toEqual([undefined, undefined])
})

it("gives a report the agent's token, its data set's state actuators and a tenth of the link", () => {
  const common = {
    model: 'traffic',
    dataset: 'traffic',
    mqtt: { address: 'mqtt://broker', topic: 'to/{device}' },
  }
  const actuators = [
    { ...common, name: 'events' },
    { ...common, name: 'limit', setPoint: {}, failSafe: { afterSeconds: 9, payload: '0' } },
  ]
  const text = buildNodeConfig(
    aSensorProfile({ datasets, actuators, link: { bandwidth: '20k' } }),
    withModel(),
  )
  expect(parseCollectorConfig(text).reporting).toMatchObject({
    bytesPerSecond: 2000,
    reports: [
      {
        dataset: 'traffic',
        model: 'city.traffic',
        sensor: 'segments',
        actuators: ['limit'],
        input: { rows: 10 },
      },
    ],
  })
  const collection = withTwins({}, { settings: { ...settings, agentProtection: { tokensFolder: '/t' } } })
  expect(JSON.stringify(decide({ now: T0, profile, nodes: NODES, collection }).actions)).toContain(
    '"secretName":"tributary-agent-access"',
  )
})

it("changes neither other profiles' collectors nor training pods", () => {
  expect(buildNodeConfig(aSensorProfile(), withModel())).not.toContain('report')
  const dataset = { name: 'traffic', hostPath: '/readings/segments.sqlite' }
  expect(buildNodeDataset({ ...dataset, report: { model: 'traffic' } }, {})).toEqual(
    buildNodeDataset(dataset, {}),
  )
})
