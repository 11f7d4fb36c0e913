import { describe, expect, it } from 'vitest'
import type { DeviceProfileStatus } from '../../device-profile/device-profile.ts'
import type { EdgeModelStatus } from '../../edge-model/edge-model.ts'
import type { FederatedRoundStatus } from '../../federated-round/federated-round.ts'
import { aCondition, showCampaign, showModel, showProfile } from '../../testing/attention.ts'
import { toWords } from '../brief.ts'
import { MAX_ATTENTION } from '../details.ts'

const issue = (node: string, reason: string, more: object = {}) => ({
  node,
  reason,
  message: '',
  version: 4,
  ...more,
})
const awaiting = (reason: string, nodes: string[], count = nodes.length) =>
  aCondition('Progressing', reason, { disconnected: { nodes, count, until: '', areNeeded: false } })
const shortOf = (matchingNodes: number) =>
  aCondition('ParticipantsAvailable', 'NotEnoughNodes', { matchingNodes, requiredUpdates: 3, node: 'pi-3' })
const OFFLINE = issue('pi-3', 'NodeUnreachable')
const NO_DATA = issue('pi-2', 'DatasetUnreadable')
const NO_DATA_TEXT = 'pi-2 has no data, or it is invalid'

describe('a campaign', () => {
  it.each<[string, FederatedRoundStatus, string | undefined]>([
    ['a failure comes before an offline node', { participants: [OFFLINE, NO_DATA] }, NO_DATA_TEXT],
    [
      'a failure comes before a warning',
      { participants: [NO_DATA], conditions: [aCondition('CompiledCleanly', 'CompilerWarning')] },
      NO_DATA_TEXT,
    ],
    [
      'other nodes with the reason are counted',
      { participants: [NO_DATA, issue('pi-4', 'DatasetUnreadable')] },
      `${NO_DATA_TEXT} (+1 node)`,
    ],
    [
      'the hub comes before stale reports',
      { participants: [NO_DATA], conditions: [aCondition('Progressing', 'HubUnreachable')] },
      'hub unreachable',
    ],
    [
      'the round waits for a node',
      { participants: [OFFLINE], conditions: [awaiting('RoundRunning', ['pi-3'])] },
      'waits for pi-3 (offline)',
    ],
    [
      'the round waits for a pod that is cut off',
      { participants: [issue('pi-3', 'NotConnected')], conditions: [awaiting('RoundRunning', ['pi-3'], 5)] },
      'waits for pi-3 (not connected) (+4 nodes)',
    ],
    [
      'the round waits for a starting pod',
      { participants: [issue('pi-3', 'PodPending')], conditions: [awaiting('RoundRunning', ['pi-3'])] },
      undefined,
    ],
    [
      'a starting pod does not hide one that cannot start',
      {
        participants: [
          issue('pi-1', 'PodPending'),
          issue('pi-2', 'PodPending', { details: { cause: 'Unschedulable' } }),
        ],
      },
      'pod on pi-2: Unschedulable',
    ],
    [
      'a node is cordoned',
      { participants: [issue('pi-3', 'NodeNotReady', { details: { isOffline: false } })] },
      'pi-3 is cordoned or tainted',
    ],
    [
      'offline nodes explain a shortage',
      { participants: [OFFLINE], conditions: [shortOf(3)] },
      'pi-3 is offline',
    ],
    [
      'offline nodes do not explain too few matches',
      { participants: [OFFLINE], conditions: [shortOf(2)] },
      'selectors match 2 nodes; a round needs 3',
    ],
    [
      'the failure comes before a later shortage',
      { conditions: [shortOf(2), aCondition('Failed', 'SumOverflow')] },
      'sum overflow',
    ],
    [
      'a failed campaign is edited',
      { conditions: [aCondition('Failed', 'SumOverflow'), aCondition('SpecApplied', 'EditIgnored')] },
      'edit has no effect; recreate the campaign',
    ],
    [
      'the model cannot be admitted',
      { conditions: [aCondition('ModelReady', 'ModelNotReady', { cause: 'AwaitingPush' })] },
      'waits for EdgeModel digits (awaiting push)',
    ],
    [
      'the wait has timed out',
      { conditions: [aCondition('Failed', 'StartDeadlineExceeded', { cause: 'ProfileNotFound' })] },
      'timed out while waiting (profile not found)',
    ],
    [
      "a controller's disk is full",
      { conditions: [aCondition('ControllersAvailable', 'DiskFull')] },
      "an edge controller's disk is full",
    ],
    ['a round is being repeated', { round: 2, attempt: 2, roundDeadline: '' }, 'repeats round 2'],
    [
      'a node stands out',
      { outliers: [{ node: 'pi-1', round: 1, message: '' }] },
      'pi-1 differs from the other nodes',
    ],
    [
      'nodes drop data',
      {
        data: { nodes: 4, rows: 9, samples: 8, droppingNodes: 3, dropping: [{ node: 'pi-1', message: '' }] },
      },
      'pi-1 drops part of its data (+2 nodes)',
    ],
    [
      'the list of nodes is full',
      { participants: Array.from({ length: 50 }, (_, k) => issue(`n${k}`, 'NodeUnreachable')) },
      'n0 is offline (+49 nodes or more)',
    ],
    [
      'a trainer has no image',
      { participants: [issue('pi-1', 'TrainerNotStarted', { details: { cause: 'ErrImagePull' } })] },
      'the trainer cannot start on pi-1: ErrImagePull',
    ],
    ['a node was offline at the end', { phase: 'Completed', participants: [OFFLINE] }, undefined],
    ['a node failed until the end', { phase: 'Completed', participants: [NO_DATA] }, NO_DATA_TEXT],
    [
      'a deletion has only stale reports',
      { phase: 'Deleting', participants: [NO_DATA], conditions: [aCondition('Progressing', 'AwaitingPods')] },
      undefined,
    ],
    [
      'a deletion waits for a node',
      { phase: 'Deleting', conditions: [awaiting('AwaitingPods', ['pi-3'])] },
      'waits for pi-3 (offline)',
    ],
    [
      'a newer operator has set a reason',
      { conditions: [aCondition('Tuned', 'RateTooHigh')] },
      'rate too high',
    ],
    [
      'a newer pod has reported a reason',
      { participants: [issue('pi-1', 'TpuUnusable')] },
      'pi-1: tpu unusable',
    ],
    ['a name looks like a pattern', { participants: [issue('$&', 'NodeUnreachable')] }, '$& is offline'],
  ])('shows what matters most if %s', (_name, status, text) => {
    expect(showCampaign(status)).toBe(text)
  })

  it('fits the longest name and reason into the field', () => {
    const text = showCampaign({ participants: [issue(`${'a'.repeat(250)}-17`, 'Ab'.repeat(32))] })
    expect(text).toMatch(/^a+…a+-17: ab ab /)
    expect(text).toHaveLength(MAX_ATTENTION)
  })
})

describe('a model', () => {
  const queued = { heldNodes: 0, waitingVersions: [4, 5] }
  const failing = issue('pi-2', 'ModelUnusable')
  const measuring = (since: string, state = 'Serving'): EdgeModelStatus => ({
    conditions: [aCondition('RolledOut', 'Measuring')],
    rollout: {
      heldNodes: 0,
      candidateVersion: 2,
      step: '1/3',
      stepStartedAt: `2026-01-01T${since}Z`,
      stepNodes: [{ name: 'a', state }],
      gates: [{ metric: 'errorRate', verdict: 'Undecided', low: 0, high: 1, count: 0 }],
    },
  })

  it.each<[string, EdgeModelStatus, number | undefined, string | undefined]>([
    ['versions wait behind a pin', { rollout: queued, agents: [OFFLINE] }, 3, 'pinned; v5 waits'],
    ['the newest version is pinned', { rollout: { heldNodes: 0 } }, 3, undefined],
    ['versions wait behind a rollout', { rollout: queued }, undefined, undefined],
    [
      'versions wait behind a pause',
      { rollout: queued, conditions: [aCondition('RolledOut', 'Paused')] },
      undefined,
      'paused; v5 waits',
    ],
    [
      'a request has no effect',
      { rollout: { heldNodes: 0, warnings: ['a'] } },
      undefined,
      'part of spec.rollout has no effect',
    ],
    [
      'agents fail',
      {
        agents: [OFFLINE, failing],
        unlistedAgents: { ModelUnusable: 70 },
        conditions: [aCondition('RolledOut', 'AgentsFailing')],
      },
      undefined,
      'pi-2 cannot run the version (+70 nodes)',
    ],
    [
      'only offline nodes are listed',
      { agents: [OFFLINE], conditions: [aCondition('RolledOut', 'AgentsFailing')] },
      undefined,
      'agents failing',
    ],
    [
      'a pause holds back no new version',
      { rollout: { heldNodes: 0, stableVersion: 2 }, conditions: [aCondition('RolledOut', 'Paused')] },
      undefined,
      'paused; some nodes lack v2',
    ],
    [
      'a gate stalls beside an offline canary',
      {
        rollout: {
          heldNodes: 0,
          candidateVersion: 2,
          stepNodes: [
            { name: 'a', state: 'Disconnected' },
            { name: 'b', state: 'Serving' },
          ],
          gates: [{ metric: 'errorRate', verdict: 'Undecided', low: 0, high: 1, count: 0 }],
        },
        conditions: [aCondition('RolledOut', 'ProgressDeadlineExceeded')],
      },
      undefined,
      'v2 is stuck: too few measurements of errorRate',
    ],
    [
      'no node serves it',
      { updated: '0/0', conditions: [{ ...aCondition('Ready', 'AllAgentsUpdated'), status: 'True' }] },
      undefined,
      'no node matches spec.serving.nodeSelector',
    ],
    [
      'a canary is offline',
      { ...measuring('00:00:00', 'Disconnected'), agents: [OFFLINE] },
      undefined,
      'v2, step 1/3: a is disconnected',
    ],
    ['a gate has just started', measuring('00:00:30'), undefined, undefined],
    [
      'a gate gets no requests',
      measuring('00:00:10'),
      undefined,
      'v2, step 1/3: the gate errorRate has no requests or labels',
    ],
    [
      'a rejected file was corrected',
      {
        conditions: [aCondition('Admitted', 'ModelRefused'), aCondition('SourceCurrent', 'ConfigMapChanged')],
      },
      undefined,
      'ConfigMap changed; raise spec.source.revision to import',
    ],
    [
      'the keys have changed',
      { conditions: [aCondition('Admitted', 'HubUnreachable'), aCondition('HubTrusted', 'KeysChanged')] },
      undefined,
      'keys changed',
    ],
  ])('shows what matters most if %s', (_name, status, version, text) => {
    expect(showModel(status, { rollout: { version }, serving: {} })).toBe(text)
  })
})

it.each([
  [4, 'v5 was aborted'],
  [5, 'v5 was aborted; pi-3 may still serve it'],
])('says after a rollback whether an offline node with version %i has the rejected one', (version, text) => {
  const status: EdgeModelStatus = {
    conditions: [aCondition('RolledOut', 'RolledBack')],
    rollout: { rejection: { version: 5, reason: 'Aborted' }, heldNodes: 0 },
    agents: [{ ...OFFLINE, version }],
  }
  expect(showModel(status, { rollout: {}, serving: {} })).toBe(text)
})

describe('a profile', () => {
  const full = {
    problemNodes: [issue('pi-1', 'DiskFull', { source: 'press' }), OFFLINE],
    conditions: [aCondition('Collecting', 'DiskFull')],
  }

  it.each<[string, DeviceProfileStatus, string | undefined]>([
    ['all nodes are Ready', { matchedNodes: 4, readyNodes: 4 }, undefined],
    ['a node is offline', { matchedNodes: 4, readyNodes: 3, problemNodes: [OFFLINE] }, 'pi-3 is offline'],
    ['a node is cordoned', { matchedNodes: 4, readyNodes: 3 }, '1 of 4 nodes cordoned or not Ready'],
    ['a collector reports a problem', full, 'press on pi-1: disk full'],
    [
      'a collector cannot start',
      {
        problemNodes: [OFFLINE, issue('pi-1', 'ErrImagePull')],
        conditions: [aCondition('Collecting', 'CollectorsFailing')],
      },
      'collector on pi-1: ErrImagePull',
    ],
    [
      'devices are in fail-safe',
      { ...full, failSafeDevices: 2 },
      '2 devices in fail-safe; press on pi-1: disk full',
    ],
  ])('shows what matters most if %s', (_name, status, text) => {
    expect(showProfile(status)).toBe(text)
  })
})

it.each([
  ['SourceUnreachable', 'source unreachable'],
  ['OOMKilled', 'OOM killed'],
  ['Error', 'error'],
])('writes the reason %s as words', (reason, words) => {
  expect(toWords(reason)).toBe(words)
})
