import { describe, expect, it } from 'vitest'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aNode, T0 } from '#operator/testing/builders.ts'
import type { Campaign, SystemState } from '../snapshot.ts'
import { HEALTHY, HUB_AWAY, inRound, summarize } from '../testing/diagnosis.ts'
import {
  at,
  campaign,
  condition,
  fleet,
  metadata,
  model,
  NOW,
  profile,
  reconciled,
  system,
  systemPod,
} from '../testing/objects.ts'
import { diagnose, findingsFor } from './diagnose.ts'
import { getSystemHealth } from './system.ts'

describe('the hub', () => {
  const away = model([condition('Admitted', 'Unknown', 'HubUnreachable')], {
    agents: [{ node: 'a', version: 1, reason: 'ModelUnusable', message: 'stale' }],
  })

  it('is one finding for 200 campaigns, and each of them leads to it', () => {
    const one = reconciled(HUB_AWAY)
    const campaigns = Array.from({ length: 200 }, (_, index) => ({
      ...one,
      metadata: metadata(`run-${index}`),
    }))
    const findings = diagnose(fleet({ campaigns, models: [away] }))
    expect(findings).toMatchObject([
      { reason: 'HubUnreachable', object: { kind: 'Hub' }, affected: { length: 201 } },
    ])
    expect(findingsFor(findings, { kind: 'FederatedRound', namespace: 'city', name: 'run-7' })).toEqual(
      findings,
    )
  })

  const other = { ...away, metadata: metadata('other') }

  it.each([
    ['one object reports it', { models: [away] }, 'Up'],
    ['one object reports it, and its pod is not visible', { models: [away], system: {} }, 'Unknown'],
    ['two objects report it', { models: [away, other] }, 'Down'],
    ['a settled model has not noticed', { models: [away, other, model(HEALTHY, {}, 'settled')] }, 'Down'],
    ['a campaign is running', { models: [away, other], campaigns: [reconciled(inRound({}))] }, 'Up'],
    ['the operator is down', { models: [away, other], system: system({}, -60) }, 'Up'],
    [
      'the second object is no longer reconciled',
      { models: [away, { ...away, metadata: metadata('other', { generation: 2 }) }] },
      'Up',
    ],
    [
      'the second object is being deleted',
      { models: [away, { ...away, metadata: metadata('other', { deletionTimestamp: at(5) }) }] },
      'Up',
    ],
  ])('has its health from more than one stale object (case: %s)', (_, changes, health) => {
    const snapshot = fleet({ system: system(), ...changes })
    const findings = diagnose(snapshot)
    expect(getSystemHealth(snapshot, findings).hub).toBe(health)
    expect(findings.some(({ object }) => object.kind === 'Hub')).toBe(health === 'Down')
    expect(findingsFor(findings, { kind: 'EdgeModel', namespace: 'city', name: 'digits' })).toMatchObject([
      { severity: 'Critical' },
    ])
  })

  it('is not blamed on the network if the keys have changed', () => {
    const untrusted = model([
      condition('Admitted', 'Unknown', 'HubUnreachable'),
      condition('HubTrusted', 'False', 'KeysChanged'),
    ])
    const findings = diagnose(fleet({ campaigns: [reconciled(HUB_AWAY)], models: [untrusted] }))
    expect(findings).toMatchObject([
      { reason: 'KeysChanged', object: { kind: 'Hub' }, affected: { length: 2 } },
    ])
    expect(findings[0]?.next).toMatch(/^Restore the Secrets.*restart the operator, the hub and the agents/)
  })

  const crashed = (reason: string) =>
    systemPod('hub', {
      containerStatuses: [
        {
          state: { waiting: { reason: 'CrashLoopBackOff' } },
          lastState: { terminated: { reason, exitCode: 137 } },
        },
      ],
    })
  const pending = systemPod('hub', {
    conditions: [{ type: 'PodScheduled', status: 'False', message: 'unbound claim' }],
  })

  it.each([
    ['crashes', [crashed('Error')], /CrashLoopBackOff.*exit code 137.*-n fl .*--previous/],
    ['runs out of memory', [crashed('OOMKilled')], /hub\.resources\.limits\.memory/],
    ['cannot be scheduled', [pending], /cannot be scheduled: unbound claim/],
    ['is missing', [], /has no pod.*describe statefulset -n fl/],
    ['is Ready', [systemPod('hub')], /network policies/],
  ])('is explained by its pod, which %s', (_, hubs, expected) => {
    const findings = diagnose(
      fleet({ models: [away], system: system({ pods: [...hubs, systemPod('operator')] }) }),
    )
    expect(findings.map(({ detail, next, command }) => [detail, next, command].join(' '))).toEqual([
      expect.stringMatching(expected),
    ])
  })

  it.each([
    ['not Ready', systemPod('hub', {})],
    ['still Ready', systemPod('hub')],
    ['terminating', { ...crashed('Error'), metadata: { ...pending.metadata, deletionTimestamp: at(0) } }],
  ])('names its unready node while its pod is %s', (_, pod) => {
    const pods = [{ ...pod, spec: { nodeName: 'cloud-1' } }, systemPod('operator')]
    const unreadyNodes = [{ name: 'cloud-1', since: at(5) }]
    expect(diagnose(fleet({ models: [away], system: system({ pods, unreadyNodes }) }))).toMatchObject([
      {
        detail: 'pod tributary-hub-0 is on node cloud-1, which is not Ready',
        next: expect.stringContaining('out-of-service') as string,
        command: 'kubectl describe node cloud-1',
        since: at(5),
      },
    ])
  })

  const onNode = (pod: typeof pending) => ({ ...pod, spec: { nodeName: 'cloud-1' } })

  it.each([
    [
      'its node is down',
      onNode(systemPod('hub')),
      [{ name: 'cloud-1' }],
      /^Check power.*local-path volume is on node cloud-1/,
    ],
    ['it cannot be scheduled', pending, [], /local-path volume is on node cloud-1/],
    ['it crashes', onNode(crashed('Error')), [], /^Read the log of its last run\.$/],
  ])('mentions a volume on one node only if that matters (case: %s)', (_, pod, unreadyNodes, expected) => {
    const pinnedVolume = { node: 'cloud-1', storage: 'local-path' }
    const state = system({ pods: [pod, systemPod('operator')], unreadyNodes, pinnedVolume })
    const [finding] = diagnose(fleet({ system: state }))
    expect(finding?.next).toMatch(expected)
    expect(finding?.next).not.toContain('out-of-service')
  })

  it('names its node to a user who may not read nodes', () => {
    const pods = [{ ...systemPod('hub', {}), spec: { nodeName: 'cloud-1' } }, systemPod('operator')]
    expect(diagnose(fleet({ system: system({ pods }) }))).toMatchObject([
      { detail: 'pod tributary-hub-0 on node cloud-1 is not Ready' },
    ])
  })

  it.each([
    [true, 'Running agents keep serving.'],
    [undefined, 'Running agents keep serving.'],
    [false, 'No agent pod exists, so no node serves a model.'],
  ])('and the operator say what still serves (agents exist: %s)', (hasAgents, sentence) => {
    const systems = [system({ hasAgents }), system({ hasAgents, pods: [], apiService: 'Absent' }, -60)]
    const causes = systems.flatMap((each) => diagnose(fleet({ models: [away, other], system: each })))
    expect(causes.map(({ cause }) => cause.slice(-sentence.length))).toEqual([sentence, sentence, sentence])
  })

  it('is known to have no pod if the operator has none either', () => {
    const findings = diagnose(fleet({ models: [away], system: system({ pods: [] }, -60) }))
    expect(findings.find(({ object }) => object.kind === 'Hub')?.command).toContain('describe statefulset')
  })

  it('does not hide offline nodes as the cause of a waiting campaign', () => {
    const nodes = [aNode('a'), aNode('b', { ready: 'Unknown' }), aNode('c', { ready: 'Unknown' })]
    const changes = {
      campaigns: [reconciled({ ...HUB_AWAY, nodes })],
      profiles: [profile({ readyNodes: 1 })],
    }
    expect(summarize(changes)).toContain('Critical NodesNotReady DeviceProfile > digits NotEnoughNodes')
  })

  it('is known to be down before any status says so', () => {
    const pods = [crashed('Error'), systemPod('operator')]
    expect(summarize({ models: [model(HEALTHY)], system: system({ pods }) })).toEqual([
      'Critical HubUnreachable Hub > digits StatusStale',
    ])
  })

  it("has one finding for a full disk, apart from an edge controller's", () => {
    const full = reconciled(inRound({}, { reason: 'DiskFull', message: '0 MiB free' }))
    const zoned = campaign(
      { conditions: [condition('ControllersAvailable', 'False', 'DiskFull')] },
      {},
      'zoned',
    )
    const models = [model([...HEALTHY, condition('StorageAvailable', 'False', 'VolumeAlmostFull')])]
    expect(summarize({ models })).toEqual(['Warning VolumeAlmostFull Hub > digits VolumeAlmostFull'])
    expect(summarize({ campaigns: [full, zoned], models })).toEqual([
      'Critical DiskFull Hub > digits VolumeAlmostFull > digits DiskFull',
      'Critical DiskFull FederatedRound',
    ])
  })
})

describe('pods that cannot be scheduled', () => {
  const key = 'node-role.kubernetes.io/edge'
  const avoidsEdge = { matchExpressions: [{ key, operator: 'DoesNotExist' }] }
  const needsGpu = { matchExpressions: [{ key: 'gpu', operator: 'Exists' }] }
  const diagnosePods = (nodeSelectorTerms: (typeof avoidsEdge)[], changes: SystemState) => {
    const conditions = [{ type: 'PodScheduled', status: 'False', message: '0/1 nodes are available' }]
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } }
    const pods = ['operator', 'hub'].map((component) => ({
      ...systemPod(component, { conditions }),
      spec: { affinity: { nodeAffinity } },
    }))
    return diagnose(fleet({ system: system({ pods, lease: undefined, apiService: 'Absent', ...changes }) }))
  }

  it.each([
    ['any node', undefined, 'NODE'],
    ["the node of the hub's volume", { node: 'pi-1', storage: 'local-path' }, 'pi-1'],
  ])('need the edge label removed from %s if all nodes have it', (_, pinnedVolume, node) => {
    const findings = diagnosePods([avoidsEdge], { hasCloudNode: false, pinnedVolume })
    const step = {
      next: expect.stringMatching(/^Every node has the label.*values-one-node\.yaml/) as string,
      command: 'kubectl get nodes',
    }
    expect(findings[0]?.next).toContain(`kubectl label node ${node} ${key}-`)
    expect(findings).toMatchObject([
      { reason: 'OperatorDown', ...step },
      { reason: 'HubUnreachable', ...step },
    ])
    expect(JSON.stringify(findings)).not.toMatch(/APIService|volume/)
  })

  it.each([
    ['a node lacks the label', [avoidsEdge], true],
    ['the user may not list nodes', [avoidsEdge], undefined],
    ['they have no affinity', [], false],
    ['they have another affinity', [needsGpu], false],
    ['their affinity allows some edge nodes', [avoidsEdge, needsGpu], false],
  ])("refer to the scheduler's message if %s", (_, terms, hasCloudNode) => {
    const findings = diagnosePods(terms, { hasCloudNode })
    expect(findings.map(({ next, detail }) => `${next} ${detail}`)).toEqual([
      expect.stringMatching(/^No node accepts the operator's pod.*message names.*0\/1 nodes/),
      expect.stringMatching(/^No node accepts the hub's pod.*message names.*0\/1 nodes/),
    ])
  })
})

describe('the operator', () => {
  const running = reconciled(inRound({}))
  const unseen: Campaign = { ...campaign(), status: { observedGeneration: -1 } }
  const later = NOW + 300_000

  it.each([
    ['its lease has expired', system({}, -60), true],
    ['it has no pod, before the lease expires', system({ pods: [systemPod('hub')] }, 0), true],
    [
      'it never started',
      system({ lease: undefined, pods: [systemPod('hub'), systemPod('operator', {})] }),
      true,
    ],
    ['a renewal is late', system({}, 0), false],
    ['it runs outside the cluster', system({ pods: [] }), false],
    ['the lease was read a while ago', system({ readAt: T0 - 59_000 }, -60), false],
  ])('when %s', (_, state, isDown) => {
    const expected = isDown ? ['Critical OperatorDown Operator > digits StatusStale'] : []
    expect(summarize({ campaigns: [running], profiles: [], system: state })).toEqual(expected)
  })

  it('names its unready node', () => {
    const pods = [systemPod('hub'), { ...systemPod('operator', {}), spec: { nodeName: 'cloud-2' } }]
    const state = system({ pods, unreadyNodes: [{ name: 'cloud-2' }] }, -60)
    expect(diagnose(fleet({ system: state }))).toMatchObject([
      { reason: 'OperatorDown', command: 'kubectl describe node cloud-2' },
    ])
  })

  it.each([
    [
      'Unavailable',
      {},
      /Its APIService is unavailable, so no namespace.*kubectl delete apiservice v1alpha1\./,
    ],
    [undefined, {}, /If it left its APIService behind, no namespace.*operator\.replicas to 2/],
    [undefined, undefined, undefined],
    ['Available', {}, undefined],
    ['Absent', {}, undefined],
  ] as const)(
    'says whether it blocks namespaces (APIService: %s, pod: %j)',
    (apiService, status, expected) => {
      const pods = [systemPod('hub'), systemPod('operator', status)]
      const [finding] = diagnose(fleet({ system: system({ pods, apiService }, -60) }))
      expect(`${finding?.cause} ${finding?.next}`).toMatch(
        expected ?? /^The operator is down(?!.*APIService)/,
      )
    },
  )

  it('is up for a user who may read its pod but not its lease', () => {
    expect(getSystemHealth(fleet({ system: system({ lease: undefined }) }), []).operator).toBe('Up')
  })

  it('is suspected from an ignored object if the lease cannot be read', () => {
    expect(summarize({ campaigns: [unseen] })).toEqual(['Info NotReconciled FederatedRound'])
    expect(summarize({ campaigns: [unseen], now: later })).toEqual([
      'Critical OperatorDown Operator > digits NotReconciled',
    ])
    expect(summarize({ campaigns: [unseen], now: later, system: system({}, 320) })).toEqual([
      'Warning NotReconciled FederatedRound',
    ])
  })

  it("dates an ignored edit by the object's managed fields", () => {
    const edited = (seconds: number) => ({
      ...model(HEALTHY),
      metadata: metadata('digits', {
        generation: 2,
        managedFields: [{ time: at(seconds) }, { time: at(319), subresource: 'status' }],
      }),
    })
    expect(summarize({ models: [edited(310)], now: later })).toEqual(['Info NotReconciled EdgeModel'])
    expect(summarize({ models: [edited(100)], now: later })[0]).toContain('OperatorDown')
  })

  it('is the cause of a stuck campaign if it is down', () => {
    const changes = { campaigns: [running], profiles: [], now: later }
    expect(summarize(changes)).toEqual(['Critical CampaignStuck FederatedRound'])
    expect(summarize({ ...changes, system: system() })).toEqual([
      'Critical OperatorDown Operator > digits CampaignStuck',
    ])
  })

  it.each([
    ['a later round', 2, 120, 240],
    ['a long evaluation', 2, 3600, 3720],
    ['the first round, which is compiled', 1, 120, 840],
  ])('is not suspected during %s', (_, round, deadlineSeconds, dueSeconds) => {
    const observed = inRound({}, { round, phase: Phase.EVALUATING })
    const campaigns = [reconciled({ ...observed, campaign: aCampaign({ evaluation: { deadlineSeconds } }) })]
    const isStuck = (seconds: number): boolean =>
      summarize({ campaigns, now: T0 + seconds * 1000 }).includes('Critical CampaignStuck FederatedRound')
    expect([isStuck(dueSeconds + 60), isStuck(dueSeconds + 80)]).toEqual([false, true])
  })
})
