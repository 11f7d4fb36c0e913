import { describe, expect, it } from 'vitest'
import { parseCollectorConfig } from '#edge-agent/collector/configuration.ts'
import type { CollectorProblem } from '#federation/wire/generated/tributary.ts'
import { PROBLEMS } from '#federation/wire/reports/collector-problems.ts'
import type { DaemonSet } from '#operator/kube/resources.ts'
import { aNode, aPod, aProfile, SECOND, T0 } from '#operator/testing/builders.ts'
import type { AgentProtection } from './agent-access.ts'
import { decide, deriveEvents } from './decide.ts'
import type { Observation } from './observe.ts'
import { aCollection, aSensorProfile, aModelSpec, settings } from './testing/builders.ts'

describe('decide() for a DeviceProfile', () => {
  it('counts matching nodes and Ready nodes', () => {
    const nodes = [
      aNode('a'),
      aNode('b', { ready: 'Unknown' }),
      aNode('c', { unschedulable: true }),
      aNode('d', { labels: {} }),
    ]
    const { status } = decide({ now: T0, profile: aProfile(), nodes })
    expect(status).toMatchObject({ matchedNodes: 3, readyNodes: 1 })
    expect(status.problemNodes).toMatchObject([{ node: 'b', reason: 'NodeUnreachable' }])
    expect(status.conditions).toMatchObject([{ type: 'Ready', status: 'True', reason: 'NodesMatched' }])
  })

  it('creates no collectors in a terminating namespace, and says so', () => {
    const observed = { now: T0, profile: aSensorProfile(), nodes: [aNode('a')], collection: aCollection() }
    expect(decide(observed).actions).toMatchObject([{ kind: 'apply' }])
    expect(decide({ ...observed, isNamespaceTerminating: true })).toMatchObject({
      actions: [],
      status: { conditions: [{ type: 'Ready', status: 'False', reason: 'NamespaceTerminating' }] },
    })
  })

  it.each([
    [[], ['Running', undefined], 'Collecting', '1 of 2 sites run a collector; no profile with sensors: s1'],
    [[], [undefined], 'SiteCollectorsFailing', '0 of 1 sites run a collector; no profile with sensors: s0'],
    [
      ['a'],
      ['Failing', undefined],
      'SiteCollectorsFailing',
      '1 of 1 sites run a collector; a problem with a sensor or actuator: s0',
    ],
  ] as const)(
    'with the nodes %j and sites whose collectors are %j, reports %s',
    (names, collectors, reason, message) => {
      const profile = aSensorProfile({ includeSites: true })
      const sites = collectors.map((collector, index) =>
        aNode(`s${index}`, {
          site: { uid: '', namespaces: [profile.namespace], campaigns: [], ...(collector && { collector }) },
        }),
      )
      const nodes = [...names.map((name) => aNode(name)), ...sites]
      const { status } = decide({ now: T0, profile, nodes, collection: aCollection() })
      expect(status.conditions?.[1]).toMatchObject({ type: 'Collecting', reason, message })
    },
  )

  it('reports NoNodesMatched and emits a warning if no node matches', () => {
    const { status } = decide({ now: T0, profile: aProfile(), nodes: [] })
    expect(status.conditions).toMatchObject([{ status: 'False', reason: 'NoNodesMatched' }])
    expect(deriveEvents(undefined, status)).toMatchObject([{ type: 'Warning', reason: 'NoNodesMatched' }])
  })

  it('reports Misconfigured until the spec is corrected, and still runs collectors', () => {
    const mqtt = { address: 'mqtt://127.0.0.1:99999', topic: 'traffic/{device}' }
    const sensors = [{ name: 'segments', mqtt, properties: [{ name: 'speed' }, { name: 'service' }] }]
    const seen = { now: T0, nodes: [aNode('a')], collection: aCollection() }
    const { status, actions } = decide({ ...seen, profile: aSensorProfile({ sensors }) })
    const note = expect.stringMatching(/^spec\.sensors\[0\]\.mqtt\.address: /) as string
    expect(status.conditions?.at(-1)).toMatchObject({ type: 'Misconfigured', status: 'True', message: note })
    expect(deriveEvents(undefined, status)).toContainEqual({ type: 'Warning', reason: 'SpecWarnings', note })
    expect(actions).toMatchObject([{ kind: 'apply' }])
    const corrected = decide({ ...seen, profile: aSensorProfile({}, { status }) }).status
    expect(corrected.conditions?.map(({ type }) => type)).toEqual(['Ready', 'Collecting'])
  })

  it('leaves the status unchanged when nothing else has changed', () => {
    const first = decide({ now: T0, profile: aProfile(), nodes: [aNode('a')] }).status
    const again = decide({
      now: T0 + 9 * SECOND,
      profile: aProfile({ status: first }),
      nodes: [aNode('a')],
    }).status
    expect(again).toEqual(first)
  })
})

describe('DeviceProfile collectors', () => {
  const seen = (changes: Partial<Observation> = {}): Observation => ({
    now: T0,
    profile: aSensorProfile(),
    nodes: [aNode('a')],
    collection: aCollection(),
    ...changes,
  })
  const ownedDaemonSet = (owner: string): DaemonSet => {
    const ownerReferences = [{ apiVersion: 'x', kind: 'DeviceProfile', name: 'gateway', uid: owner }]
    const metadata = { name: 'gateway-collector', uid: 'uid-set', ownerReferences }
    return { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata }
  }
  const withSet = (owner: string) => aCollection({}, { daemonSet: ownedDaemonSet(owner) })
  const deleteAction = { kind: 'delete', name: 'gateway-collector', uid: 'uid-set' }

  it.each<{ name: string; change: Partial<Observation>; want: object[] }>([
    { name: 'made', change: {}, want: [{ kind: 'apply', desired: { kind: 'DaemonSet' } }] },
    { name: 'kept', change: { collection: withSet('uid-profile') }, want: [{ kind: 'apply' }] },
    {
      name: 'deleted first if they belong to an earlier profile of the same name',
      change: { collection: withSet('old') },
      want: [deleteAction],
    },
    {
      name: 'deleted when the sensors are removed',
      change: { profile: aProfile(), collection: withSet('uid-profile') },
      want: [deleteAction],
    },
    { name: 'not created for a profile without sensors', change: { profile: aProfile() }, want: [] },
    { name: 'not created when collection is disabled', change: { collection: undefined }, want: [] },
  ])('decides what happens to the collectors: $name', ({ change, want }) => {
    expect(decide(seen(change)).actions).toMatchObject(want)
  })

  const problem = (node: string, reason: string): CollectorProblem => ({
    node,
    source: 'segments',
    reason,
    message: 'no answer',
  })
  const reports = (...problems: CollectorProblem[]) => ({
    collection: aCollection({ problems, collectors: 9, troubled: problems.length }),
  })
  const failing = aPod('a', { reason: 'ImagePullBackOff', message: 'no such image' })

  it.each<{ change: Partial<Observation>; want: [string, string, string] }>([
    { change: {}, want: ['True', 'Collecting', 'receiving readings from devices'] },
    { change: { nodes: [] }, want: ['False', 'NoNodesMatched', 'spec.nodeSelector'] },
    {
      change: { collection: aCollection({}, { models: new Map() }) },
      want: ['False', 'ModelNotFound', 'actuator signals: EdgeModel traffic not found in namespace city'],
    },
    {
      change: {
        collection: aCollection({}, { models: new Map([['traffic', aModelSpec('speed', 'lane')]]) }),
      },
      want: ['False', 'ModelMismatch', 'needs lane, which sensor segments does not provide'],
    },
    {
      change: { collection: aCollection({}, { models: new Map([['traffic', {}]]) }) },
      want: ['False', 'ModelMismatch', 'EdgeModel traffic has no inputs'],
    },
    {
      change: { collection: aCollection({}, { models: new Map([['traffic', { isWeightsOnly: true }]]) }) },
      want: ['False', 'ModelMismatch', 'EdgeModel traffic is a safetensors file'],
    },
    {
      change: { collection: aCollection({}, { pods: [failing] }) },
      want: ['False', 'CollectorsFailing', 'a: ImagePullBackOff: no such image'],
    },
    {
      change: { nodes: [aNode('a', { ready: 'Unknown' })], collection: aCollection({}, { pods: [failing] }) },
      want: ['True', 'Collecting', ''],
    },
    {
      change: { collection: aCollection({}, { hub: { kind: 'unreachable', message: 'UNAVAILABLE' } }) },
      want: ['Unknown', 'HubUnreachable', 'the hub is unreachable: UNAVAILABLE'],
    },
    {
      change: reports(
        problem('a', 'DiskFull'),
        problem('b', 'SecretNotFound'),
        problem('c', 'SecretNotFound'),
      ),
      want: [
        'False',
        'SecretNotFound',
        '3 of 9 collectors: b: segments: no answer; c: segments: no answer; other problems: DiskFull 1',
      ],
    },
    {
      change: reports(problem('a', 'OfTomorrow')),
      want: ['False', 'CollectorsFailing', 'OfTomorrow: 1 of 9 collectors: a: segments: no answer'],
    },
    {
      change: { nodes: [aNode('a'), aNode('b')] },
      want: ['Unknown', 'CollectorsStarting', '1 of 2 collectors have connected to the hub'],
    },
    {
      change: {
        nodes: [aNode('a'), aNode('b', { taints: [{ key: 'dedicated', effect: 'NoSchedule' }] })],
      },
      want: ['True', 'Collecting', ''],
    },
    {
      change: { collection: aCollection({ devices: 0 }) },
      want: ['False', 'NoReadings', 'no device has sent readings'],
    },
  ])(
    'sets the Collecting condition (status: $want.0, reason: $want.1, message: $want.2)',
    ({ change, want: [status, reason, message] }) => {
      const { conditions } = decide(seen(change)).status
      expect(conditions?.[1]).toMatchObject({ type: 'Collecting', status, reason })
      expect(conditions?.[1]?.message).toContain(message)
    },
  )

  it.each(PROBLEMS)('copies the reported reason %s to the Collecting condition', (reason) => {
    const { conditions } = decide(seen(reports(problem('a', reason)))).status
    expect(conditions?.[1]?.reason).toBe(reason)
  })

  it('leaves collectors unchanged when the configuration exceeds the size limit', () => {
    const properties = Array.from({ length: 256 }, (_, place) => ({ name: `${'n'.repeat(60)}${place}` }))
    const mqtt = { address: 'mqtt://127.0.0.1', topic: 'a' }
    const sensors = Array.from({ length: 6 }, (_, place) => ({ name: `sensor-${place}`, mqtt, properties }))
    const profile = aSensorProfile({ sensors, datasets: [], actuators: [] })
    const { actions, status } = decide(seen({ profile }))
    expect(actions).toEqual([])
    expect(status.conditions?.[1]?.message).toContain('split it across several DeviceProfiles')
  })

  it('keeps reporting the `skipped`, `guessed` and `ignored` counters while the hub is unreachable', () => {
    const counts = {
      skipped: { late: 3 },
      guessed: { carried: 2 },
      ignored: { queued: 1 },
      failSafeDevices: 2,
    }
    const { status } = decide(seen({ collection: aCollection(counts) }))
    const unreachable = aCollection({}, { hub: { kind: 'unreachable', message: 'UNAVAILABLE' } })
    const later = decide(seen({ profile: aSensorProfile({}, { status }), collection: unreachable }))
    expect([status, later.status]).toMatchObject([counts, counts])
    expect(decide(seen()).status).not.toHaveProperty('skipped')
  })

  it('reports the number of collectors and devices, even while the hub is unreachable', () => {
    const { status } = decide(seen())
    expect(status).toMatchObject({ collectors: 1, devices: 3 })
    const unreachable = aCollection({}, { hub: { kind: 'unreachable', message: 'UNAVAILABLE' } })
    const later = decide(seen({ profile: aSensorProfile({}, { status }), collection: unreachable }))
    expect(later.status).toMatchObject({ collectors: 1, devices: 3 })
  })
})

describe('with a protected agent', () => {
  const decideWith = (agentProtection: AgentProtection | undefined, spec = {}) => {
    const collection = aCollection({}, { settings: { ...settings, agentProtection } })
    const profile = aSensorProfile(spec)
    const { actions, requeueAfterMs } = decide({ now: T0, profile, nodes: [aNode('a')], collection })
    const pod = actions.find((action) => action.kind === 'apply')?.desired.spec?.template?.spec
    const config = pod?.containers?.[0]?.env?.find(({ name }) => name === 'TRIBUTARY_COLLECTION')?.value
    const { agent } = parseCollectorConfig(config ?? '')
    return { kinds: actions.map(({ kind }) => kind), requeueAfterMs, pod, agent }
  }

  it.each([
    { protection: { tlsFolder: '/tls' }, tls: true },
    { protection: { tokensFolder: '/tokens' }, tls: false },
  ])(
    'syncs the access Secret before the DaemonSet and polls for Secret rotation: $protection',
    ({ protection, tls }) => {
      const { pod, ...decision } = decideWith(protection)
      const secret = 'tributary-agent-access'
      expect(decision).toEqual({
        kinds: ['syncAgentAccess', 'apply'],
        requeueAfterMs: 30_000,
        agent: { secret, tls },
      })
      expect(pod?.volumes?.at(-1)?.secret).toEqual({ secretName: secret, optional: true })
    },
  )

  it('leaves the pod spec unchanged for a profile without actuators', () => {
    const spec = { actuators: undefined }
    const { pod, requeueAfterMs } = decideWith({ tlsFolder: '/tls' }, spec)
    expect([pod, requeueAfterMs]).toEqual([decideWith(undefined, spec).pod, undefined])
  })
})
