import { describe, expect, it } from 'vitest'
import { REASONS } from '#crds/problems/problems.ts'
import { profileWithSensor } from '#crds/testing/manifests.ts'
import { type RoundState } from '#federation/wire/generated/tributary.ts'
import { aCampaign, aHubState, aNode, aRoundState, T0 } from '#operator/testing/builders.ts'
import type { Campaign } from '../snapshot.ts'
import { all, HEALTHY, HUB_AWAY, inRound, NODES, short, summarize } from '../testing/diagnosis.ts'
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
} from '../testing/objects.ts'
import { diagnose } from './diagnose.ts'

const DAY_MS = 86_400_000
const notAdmitted = (reason: string, message = '') =>
  model([
    condition('Ready', 'False', reason, message),
    condition('Admitted', 'False', reason, message),
    condition('RolledOut', 'False', 'Admitting'),
    condition('Stalled', 'True', reason, message),
  ])
const waitsForModel = (admitted: 'NotYet' | 'Refused') =>
  reconciled({ model: { uid: 'uid-model', admitted, message: 'no', agents: [] } })

it('finds nothing in a healthy fleet, with or without access to the installation', () => {
  const objects = { campaigns: [reconciled(inRound({})), reconciled({}, 'new')], models: [model(HEALTHY)] }
  expect(summarize(objects)).toEqual([])
  expect(summarize({ ...objects, system: system() })).toEqual([])
})

it('gives every problem reason of every kind exactly one finding', () => {
  const build = {
    FederatedRound: (conditions: typeof HEALTHY) => ({ campaigns: [campaign({ conditions })] }),
    EdgeModel: (conditions: typeof HEALTHY) => ({ models: [model(conditions)] }),
    DeviceProfile: (conditions: typeof HEALTHY) => ({ profiles: [profile({ conditions })] }),
  }
  for (const kind of ['FederatedRound', 'EdgeModel', 'DeviceProfile'] as const)
    for (const [reason, row] of Object.entries<{ conditions: object }>(REASONS[kind]))
      for (const type of Object.keys(row.conditions)) {
        const own = condition(type, type === 'Failed' && 'advice' in row ? 'True' : 'False', reason)
        const findings = diagnose(fleet(build[kind]([{ ...own, type: 'Ready' }, own])))
        expect(
          findings.map((finding) => finding.reason),
          `${kind} ${type}`,
        ).toEqual('advice' in row ? [reason] : [])
      }
})

describe('a campaign and its model', () => {
  it.each([
    ['NotYet', 'SourceUnreachable', 'Critical SourceUnreachable EdgeModel > digits ModelNotReady'],
    ['NotYet', 'AwaitingPush', 'Warning AwaitingPush EdgeModel > digits ModelNotReady'],
    ['NotYet', 'Admitting', 'Info Admitting EdgeModel > digits ModelNotReady'],
    ['Refused', 'ModelRefused', 'Critical ModelRefused EdgeModel > digits ModelRefused'],
    ['NotYet', 'HubDataLost', 'Critical HubDataLost Hub > digits HubDataLost > digits ModelNotReady'],
  ] as const)('that is admitted: %s, because of %s, have one cause', (admitted, reason, expected) => {
    expect(summarize({ campaigns: [waitsForModel(admitted)], models: [notAdmitted(reason)] })).toEqual([
      expected,
    ])
  })

  it('says that a failed campaign must be recreated after the model is corrected', () => {
    const [finding] = diagnose(
      fleet({ campaigns: [waitsForModel('Refused')], models: [notAdmitted('ModelRefused')] }),
    )
    expect(finding?.command).toBe('kubectl edit em -n city digits')
    expect(finding?.affected[0]?.next).toContain('apply it again')
  })

  it('does not blame a model of another namespace', () => {
    const other = { ...notAdmitted('ModelRefused'), metadata: metadata('digits', { namespace: 'plant' }) }
    expect(summarize({ campaigns: [waitsForModel('NotYet')], models: [other] })).toEqual([
      'Critical ModelRefused EdgeModel',
      'Info ModelNotReady FederatedRound',
    ])
  })
})

describe('a campaign without enough nodes', () => {
  const empty = profile({
    matchedNodes: 0,
    readyNodes: 0,
    conditions: [condition('Ready', 'False', 'NoNodesMatched')],
  })

  it('blames the profile that matches none, also after the campaign has timed out', () => {
    const late = aCampaign({ startDeadlineSeconds: 1 }, { status: { waitingSince: at(0) } })
    const campaigns = [reconciled({ nodes: [] }), reconciled({ nodes: [], campaign: late }, 'late')]
    expect(summarize({ campaigns, profiles: [empty] })).toEqual([
      'Critical NoNodesMatched DeviceProfile > digits NotEnoughNodes > late StartDeadlineExceeded',
    ])
    expect(summarize({ profiles: [empty] })).toEqual(['Warning NoNodesMatched DeviceProfile'])
  })

  it("blames the campaign's own selector if the profile has nodes", () => {
    const participants = { profiles: ['gateway'], nodeSelector: { matchLabels: { site: 'south' } } }
    const [finding] = diagnose(fleet({ campaigns: [reconciled({ campaign: aCampaign({ participants }) })] }))
    expect(finding?.cause).toContain('spec.participants.nodeSelector excludes every node')
  })

  it('names the unreachable nodes once for all campaigns of the profile', () => {
    const nodes = [aNode('a'), aNode('b', { ready: 'Unknown' }), aNode('c', { ready: 'Unknown' })]
    const campaigns = ['one', 'two'].map((name) => reconciled({ nodes }, name))
    const changes = { campaigns, profiles: [profile({ readyNodes: 1 })] }
    expect(summarize(changes)).toEqual([
      'Critical NodesNotReady DeviceProfile > one NotEnoughNodes > two NotEnoughNodes',
    ])
    expect(diagnose(fleet(changes))[0]?.nodes).toMatchObject([
      { reason: 'NodeUnreachable', nodes: ['b', 'c'] },
    ])
  })

  it('blames cordoned nodes, which the profile counts as Ready', () => {
    const nodes = NODES.map((name) => aNode(name, { unschedulable: true }))
    expect(summarize({ campaigns: [reconciled({ nodes })] })).toEqual([
      'Critical NodeNotReady FederatedRound',
    ])
  })

  it.each([
    [1, ['NodesNotReady']],
    [2, ['NodesNotReady', 'NodesSilent']],
  ])('reports one offline node and %d that send no twins as %j', (silentNodes, reasons) => {
    const conditions = [condition('Reporting', 'False', 'NodesSilent')]
    const twins = { total: 3, predicted: 3, stale: 1, silentNodes }
    const profiles = [profile({ matchedNodes: 3, readyNodes: 2, conditions, twins })]
    expect(
      diagnose(fleet({ profiles }))
        .map(({ reason }) => reason)
        .sort(),
    ).toEqual(reasons)
  })

  it('treats a few offline nodes of a large fleet as normal', () => {
    expect(summarize({ profiles: [profile({ matchedNodes: 1000, readyNodes: 990 })] })).toEqual([
      'Info NodesNotReady DeviceProfile',
    ])
  })
})

describe('failing nodes', () => {
  const unreadable = all('DatasetUnreadable')

  it.each([
    ['one node fails', inRound({ a: 'DatasetUnreadable' }), 'Warning', 'DatasetUnreadable'],
    ['the quorum is out of reach', inRound(unreadable), 'Critical', 'DatasetUnreadable'],
    ['the round waits to be repeated', inRound(unreadable, short(1)), 'Critical', 'RetryingRound'],
    ['the round is repeated', inRound(unreadable, { attempt: 2 }), 'Critical', 'RetryingRound'],
    ['the campaign has failed', inRound(unreadable, short(3)), 'Critical', 'QuorumNotReached'],
  ])('names an unreadable data set and its path when %s', (_, observed, severity, effect) => {
    const campaigns = [reconciled(observed)]
    expect(summarize({ campaigns })).toEqual([
      `${severity} DatasetUnreadable DeviceProfile > digits ${effect}`,
    ])
    expect(diagnose(fleet({ campaigns }))[0]?.next).toContain('/srv/digits.csv')
  })

  it("does not name the center's path for a site", () => {
    const campaign = reconciled(inRound(unreadable))
    const participants = campaign.status?.participants?.map((each) => ({
      ...each,
      details: { isSite: true },
    }))
    const campaigns = [{ ...campaign, status: { ...campaign.status, participants } }]
    expect(diagnose(fleet({ campaigns }))[0]?.next).toContain("Ask the site's owner")
  })

  const withOffline = (count: number) => [
    ...NODES.map((name) => aNode(name)),
    ...Array.from({ length: count }, (_, index) => aNode(`0-${index}`, { ready: 'Unknown' })),
  ]

  it.each([4, 60])('are blamed before %i offline nodes that were not in the round', (offline) => {
    const campaigns = [reconciled({ ...inRound(unreadable, short(3)), nodes: withOffline(offline) })]
    const profiles = [profile({ matchedNodes: 1000, readyNodes: 1000 - offline })]
    expect(summarize({ campaigns, profiles })).toEqual([
      'Critical DatasetUnreadable DeviceProfile > digits QuorumNotReached',
      'Info NodesNotReady DeviceProfile',
    ])
  })

  it('do not include offline nodes while the round is healthy', () => {
    const observed = inRound({}, { deadlineUnixMs: T0 + 600_000 })
    const campaigns = [reconciled({ ...observed, nodes: withOffline(3) })]
    const profiles = [profile({ matchedNodes: 1000, readyNodes: 997 })]
    expect(diagnose(fleet({ campaigns, profiles, now: NOW + 180_000 }))).toMatchObject([{ severity: 'Info' }])
  })

  it('add up across reasons', () => {
    const campaigns = [reconciled(inRound({ a: 'DiskUnusable', b: 'TrainingDiverged' }))]
    expect(diagnose(fleet({ campaigns })).map(({ severity }) => severity)).toEqual(['Critical', 'Critical'])
  })

  it.each([
    ['DiskUnusable', 1, 'Warning'],
    ['DiskUnusable', 2, 'Critical'],
    ['NotConnected', 1, 'Warning'],
  ])('that fill the list with %s in attempt %i are rated %s', (reason, attempt, severity) => {
    const running = reconciled(inRound({}, { attempt, deadlineUnixMs: T0 + 600_000 }))
    const participants = Array.from({ length: 50 }, (_, index) => ({
      node: `n${index}`,
      reason,
      message: '',
    }))
    const status = { ...running.status, participants, updates: { wanted: 1000, received: 0, needed: 2 } }
    const campaigns = [{ ...running, status }]
    expect(diagnose(fleet({ campaigns, now: NOW + 180_000 }))).toMatchObject([{ severity }])
  })

  it('lead to the profile that has the data set', () => {
    const participants = { profiles: ['cameras', 'gateway'] }
    const failing = reconciled(inRound(unreadable))
    const campaigns = [
      {
        ...failing,
        spec: { ...failing.spec, participants: { ...failing.spec.participants, ...participants } },
      },
    ]
    expect(diagnose(fleet({ campaigns }))[0]?.object).toMatchObject({
      kind: 'DeviceProfile',
      name: 'gateway',
    })
  })

  it('prefers one failure to many nodes that were only late', () => {
    const [finding] = diagnose(
      fleet({ campaigns: [reconciled(inRound({ c: 'TrainingDiverged' }, short(3)))] }),
    )
    expect(finding).toMatchObject({
      reason: 'TrainingDiverged',
      nodes: [{ nodes: ['c'] }, { reason: 'Late' }],
    })
    expect(finding?.cause).toMatch(/^The campaign has failed\. On 1 node, the loss/)
  })

  it('does not point to the pods of a failed campaign, which are gone', () => {
    const commandIn = (round: Partial<RoundState>) =>
      diagnose(fleet({ campaigns: [reconciled(inRound(all('InternalError'), round))] }))[0]?.command
    expect(commandIn({})).toMatch(/^kubectl logs .*spec\.nodeName=a /)
    expect(commandIn(short(3))).toBe('kubectl describe fr -n city digits')
  })

  it('blames the strategy if the failed round had its quorum', () => {
    const [finding] = diagnose(fleet({ campaigns: [reconciled(inRound({}, short(4, 2)))] }))
    expect(finding?.cause).toContain('strategy cannot merge')
  })

  it('does not list the pods that a quota has rejected as pending', () => {
    const participants = [{ node: 'a', reason: 'PodPending', message: '' }]
    const conditions = [condition('Progressing', 'False', 'PodsRejected')]
    expect(diagnose(fleet({ campaigns: [campaign({ conditions, participants })] }))).toMatchObject([
      { reason: 'PodsRejected' },
    ])
  })

  it('gives pods two minutes to start', () => {
    const hub = aHubState({ current: aRoundState({ deadlineUnixMs: T0 + 600_000 }) })
    const campaigns = [reconciled({ hub })]
    expect(summarize({ campaigns })).toEqual(['Info PodPending FederatedRound'])
    expect(summarize({ campaigns, now: NOW + 180_000 })).toEqual(['Warning PodPending FederatedRound'])
  })
})

describe('old failures', () => {
  const failed = reconciled(inRound(all('TrainingDiverged'), short(3)))
  const another = (seconds: number, spec: object = {}): Campaign => ({
    ...campaign({}, spec),
    metadata: metadata('next', { creationTimestamp: at(seconds) }),
  })

  it.each([
    ['a campaign of the same model started afterwards', [another(15)], NOW, 'Info'],
    ['it ran beside another campaign', [another(5)], NOW, 'Critical'],
    [
      'the later campaign trains another model',
      [another(15, { modelRef: { name: 'other' } })],
      NOW,
      'Critical',
    ],
    ['the later campaign is suspended', [another(15, { suspend: true })], NOW, 'Critical'],
    ['it is two days old', [], NOW + 2 * DAY_MS, 'Warning'],
  ])('are rated by whether %s', (_, others, now, severity) => {
    expect(summarize({ campaigns: [failed, ...others], now })).toEqual([
      `${severity} TrainingDiverged FederatedRound`,
    ])
  })

  it('do not keep a finding open on the hub', () => {
    const campaigns = [campaign({ conditions: [condition('Failed', 'True', 'HubDataLost')] })]
    expect(summarize({ campaigns })).toEqual(['Critical HubDataLost Hub > digits HubDataLost'])
    expect(summarize({ campaigns: [...campaigns, another(15)] })).toEqual(['Info HubDataLost FederatedRound'])
  })

  it('include the warnings of a completed campaign', () => {
    const conditions = [
      condition('Complete', 'True', 'RoundsDone'),
      condition('BetterThanBaseline', 'False', 'NoBetterThanBaseline'),
    ]
    const campaigns = [
      campaign({
        conditions: [...conditions, condition('ParticipantsAvailable', 'False', 'NotEnoughNodes')],
      }),
    ]
    expect(summarize({ campaigns })).toEqual(['Warning NoBetterThanBaseline FederatedRound'])
    expect(summarize({ campaigns, now: NOW + 2 * DAY_MS })).toEqual([
      'Info NoBetterThanBaseline FederatedRound',
    ])
  })
})

it.each([
  [undefined, NOW, []],
  [undefined, NOW + 300_000, ['Warning RecordNotWritten FederatedRound']],
  ['digits-1', NOW + 300_000, []],
])('checks that an ended campaign has the record %s in time', (record, now, expected) => {
  const campaigns = [campaign({ record, conditions: [condition('Complete', 'True', 'RoundsDone')] })]
  expect(summarize({ campaigns, now })).toEqual(expected)
})

describe('a rollout', () => {
  const rollout = { stableVersion: 1, heldNodes: 0 }
  const gateFailed = condition('GatesPassed', 'False', 'GateFailed')

  it.each([
    [
      { reason: 'GateFailed', gate: 'errorRate' },
      'Warning',
      'Version 2 failed the gate errorRate. Its connected nodes have rolled back to version 1.',
    ],
    [{ reason: 'NodesFailed' }, 'Warning', 'more nodes than maxFailedNodes'],
    [{ reason: 'Aborted' }, 'Info', 'Version 2 was aborted on request.'],
    [{ reason: 'Other' }, 'Warning', 'The version was rejected, and the connected nodes have rolled back.'],
  ])('explains a rollback after %j', (why, severity, cause) => {
    const message = 'in any words'
    const status = { rollout: { ...rollout, rejection: { version: 2, ...why } } }
    const conditions = [
      condition('Ready', 'True', 'RolledBack', message),
      condition('RolledOut', 'False', 'RolledBack', message),
      gateFailed,
    ]
    expect(diagnose(fleet({ models: [model(conditions, status)] }))).toMatchObject([
      { reason: 'RolledBack', severity, detail: message, cause: expect.stringContaining(cause) as string },
    ])
  })

  it.each([
    [
      [3],
      'Info',
      'Version 3 was lost, and skipped on request. Its connected nodes have rolled back to version 1.',
    ],
    [[3, 4], 'Warning', 'The version was rejected, and the connected nodes have rolled back.'],
  ])(
    'tells a skipped version from a failed one among the rejected %j',
    (refusedVersions, severity, cause) => {
      const skipping = model([condition('RolledOut', 'False', 'RolledBack')], {
        rollout: { ...rollout, refusedVersions },
      })
      const models = [{ ...skipping, spec: { ...skipping.spec, recovery: { skipVersions: [3] } } }]
      expect(diagnose(fleet({ models }))).toMatchObject([{ severity, cause }])
    },
  )

  it('offers only a read-only command for a rollback, and does not date it by the start of the rollout', () => {
    const [finding] = diagnose(fleet({ models: [model([condition('RolledOut', 'False', 'RolledBack')])] }))
    expect([finding?.command, finding?.since]).toEqual([expect.stringContaining('rollout status'), undefined])
  })

  it('does not claim that nodes are loading while none of the step is connected', () => {
    const rollout = { heldNodes: 0, stepNodes: [{ name: 'a', state: 'Disconnected' }] }
    const models = [model([condition('RolledOut', 'False', 'RollingOut')], { rollout })]
    expect(diagnose(fleet({ models }))).toMatchObject([{ cause: 'No node of the step is connected.' }])
  })

  it('says what a stuck step waits for', () => {
    const conditions = [
      condition('RolledOut', 'False', 'ProgressDeadlineExceeded'),
      condition('GatesPassed', 'Unknown', 'NoMeasurements'),
    ]
    expect(diagnose(fleet({ models: [model(conditions)] })).map(({ cause }) => cause)).toEqual([
      expect.stringMatching(/stuck.*no measurements/),
    ])
  })

  it.each([
    [[], ['Warning CrashLoopBackOff EdgeModel']],
    [
      [condition('RolledOut', 'False', 'Soaking')],
      ['Warning CrashLoopBackOff EdgeModel', 'Info Soaking EdgeModel'],
    ],
  ])('shows a crashing agent among more offline ones, beside %j', (conditions, expected) => {
    const agents = ['NodeUnreachable', 'NodeUnreachable', 'CrashLoopBackOff'].map((reason, index) => ({
      node: `n${index}`,
      version: 1,
      reason,
      message: '',
    }))
    expect(summarize({ models: [model(conditions, { agents })] })).toEqual(expected)
  })

  it.each([
    ['RolledBack', 'Warning'],
    ['AgentsFailing', 'Critical'],
  ])('shows a failing agent beside an earlier rollback, when Ready says %s', (reason, severity) => {
    const conditions = [
      condition('Ready', 'False', reason),
      condition('RolledOut', 'False', 'RolledBack'),
      gateFailed,
    ]
    const agents = [{ node: 'a', version: 1, reason: 'ErrImageNeverPull', message: '' }]
    expect(summarize({ models: [model(conditions, { agents })] }).sort()).toEqual([
      `${severity} ErrImageNeverPull EdgeModel`,
      'Warning RolledBack EdgeModel',
    ])
  })

  it("names the agents' failure, not the more frequent wait", () => {
    const agents = ['NotLoadedYet', 'NotLoadedYet', 'ModelUnusable'].map((reason, index) => ({
      node: `n${index}`,
      version: 1,
      reason,
      message: '',
    }))
    expect(
      summarize({ models: [model([condition('RolledOut', 'False', 'AgentsFailing')], { agents })] }),
    ).toEqual(['Critical ModelUnusable EdgeModel'])
  })
})

describe('actuators in fail-safe', () => {
  const { spec } = profileWithSensor()
  const problemNodes = [{ node: 'a', source: 'signals', reason: 'FailSafe', message: '2 devices' }]
  const stopped = (reason: string) =>
    profile(
      {
        failSafeDevices: 2,
        problemNodes,
        conditions: [condition('Collecting', 'False', reason, 'evidence')],
      },
      spec,
    )

  it("are one finding with the collector's problem", () => {
    expect(diagnose(fleet({ profiles: [stopped('SourceUnreachable')] }))).toMatchObject([
      {
        severity: 'Critical',
        reason: 'ActuatorInFailSafe',
        detail: 'evidence',
        cause: expect.stringMatching(/2 devices into fail-safe.*broker/) as string,
        nodes: [{ nodes: ['a'], message: 'signals: 2 devices' }],
      },
    ])
  })

  it.each(['DiskFull', 'ReadingsDropped'])('keep their own advice beside %s', (other) => {
    const findings = diagnose(fleet({ profiles: [stopped(other)] }))
    expect(findings.map(({ reason }) => reason).sort()).toEqual(['ActuatorInFailSafe', other])
  })

  it('lead to the model that is not served', () => {
    const models = [{ ...notAdmitted('AwaitingPush'), metadata: metadata('traffic') }]
    const changes = { profiles: [stopped('AgentUnreachable')], models }
    expect(summarize(changes)).toEqual([
      'Critical AwaitingPush EdgeModel > gateway AgentUnreachable',
      'Critical ActuatorInFailSafe DeviceProfile',
    ])
    expect(diagnose(fleet(changes))[1]?.command).toContain('push -n city traffic')
  })
})

it("follows a report without predictions to the model of the condition's data set", () => {
  const datasets = ['speed', 'jams'].map((name) => ({ name, sensor: 'segments', report: { model: name } }))
  const { spec } = profileWithSensor({ datasets, actuators: [] })
  const diagnoseReport = (reason: string, message: string, named?: string[]) =>
    diagnose(
      fleet({
        profiles: [
          profile(
            {
              conditions: [
                { ...condition('Reporting', 'False', reason, message), details: { datasets: named } },
              ],
            },
            spec,
          ),
        ],
      }),
    )
  expect(diagnoseReport('AgentUnreachable', '1 node: a: jams: no model', ['jams'])).toMatchObject([
    { command: 'kubectl tributary why -n city em/jams' },
  ])
  expect(diagnoseReport('ModelNotServed', 'data set jams: no serving')).toMatchObject([
    {
      cause: 'Twins get no predictions on nodes that do not serve their model.',
      detail: 'data set jams: no serving',
    },
  ])
})

describe('reasons of a newer operator', () => {
  it.each([
    [[condition('Failed', 'True', 'Novel', 'do this')], 'Critical'],
    [
      [condition('Progressing', 'False', 'Novel', 'do this'), condition('Stalled', 'True', 'Novel')],
      'Critical',
    ],
    [[condition('NewCheck', 'False', 'constructor', 'do this')], 'Warning'],
  ])('quote the message: %j', (conditions, severity) => {
    expect(diagnose(fleet({ campaigns: [campaign({ conditions })] }))).toMatchObject([
      { severity, detail: 'do this', command: 'kubectl describe fr -n city digits' },
    ])
  })

  it('are no problem in a healthy condition', () => {
    const conditions = [
      condition('NewCheck', 'True', 'Fine'),
      condition('Failed', 'False', 'Fine'),
      condition('Complete', 'False', 'Soon'),
    ]
    expect(summarize({ campaigns: [campaign({ conditions })] })).toEqual([])
  })

  it('are shown for nodes too', () => {
    expect(summarize({ campaigns: [reconciled(inRound({ a: 'Novel' }))] })).toEqual([
      'Warning Novel FederatedRound',
    ])
  })
})

it('reads each object a bounded number of times, however large the fleet is', () => {
  const countReads = (size: number): number => {
    let reads = 0
    const bases = [
      reconciled(HUB_AWAY),
      reconciled(inRound(all('DatasetUnreadable'), short(3))),
      waitsForModel('NotYet'),
    ]
    const count = <T extends object>(object: T): T =>
      new Proxy(object, { get: (target, key) => (reads++, Reflect.get(target, key)) })
    const names = Array.from({ length: size }, (_, index) => `run-${index}`)
    const campaigns = names.flatMap((name) =>
      bases.map((base, index) => count({ ...base, metadata: metadata(`${name}-${index}`) })),
    )
    const models = names.map((name) => count(model(HEALTHY, {}, name)))
    const profiles = names.map((name) => count({ ...profile(), metadata: metadata(name) }))
    diagnose(fleet({ campaigns, models, profiles }))
    return reads
  }
  expect(countReads(200)).toBeLessThan(10.5 * countReads(20))
})
