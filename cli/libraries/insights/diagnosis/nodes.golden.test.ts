// Records the diagnosis, the events and the metrics that follow from the problems of single nodes.
import { expect, it } from 'vitest'
import { profileWithSensor } from '#crds/testing/manifests.ts'
import { TwinsState } from '#federation/wire/generated/tributary.ts'
import { decide as decideProfile } from '#operator/device-profile/decide.ts'
import { aCollection, aModelSpec, aSensorProfile } from '#operator/device-profile/testing/builders.ts'
import { deriveEvents as deriveModelEvents } from '#operator/edge-model/status.ts'
import { deriveEvents } from '#operator/federated-round/status/events.ts'
import { mergePreviousIssues } from '#operator/federated-round/status/participant-issues.ts'
import { listModelSamples } from '#operator/metrics/models.ts'
import type { EdgeModelResource } from '#operator/runtime/custom-resources.ts'
import { aNode } from '#operator/testing/builders.ts'
import type { FleetSnapshot } from '../snapshot.ts'
import { HEALTHY } from '../testing/diagnosis.ts'
import { campaign, condition, fleet, model, NOW, profile, reconciled } from '../testing/objects.ts'
import { isSelected, listParticipantProblems } from './campaign-nodes.ts'
import { diagnose } from './diagnose.ts'

const PARTICIPANT_REASONS =
  `KeysChanged NodeUnreachable NodeNotReady TooSlow DataAllowanceUsed TooManyRefusals LowCharge
OutsideWindow NodeGone PodPending PodFailed NotConnected Late ColumnsDiffer SummaryRefused
EvaluationRefused ReleaseTooOld ProtectionNotSupported GroupNotOpened
GroupSumImplausible MaskMessageRejected MaskingStalled TrainerNotAllowed TrainerNotStarted
TrainerOutOfMemory TrainerExited DatasetUnreadable DatasetMismatch TrainingDiverged GraphsUnusable
DatasetTooSmall DatasetNotProtected AssignmentRejected GpuUnusable BlobRefused DiskUnusable UpdateRefused
MaskingRejected TrainerCrashed TrainerFailed TrainerResultInvalid TrainerUnresponsive TrainerHung
TrainerKilled InternalError Novel`.split(/\s/)
const AGENT_REASONS =
  `NodeUnreachable NodeNotReady NoAgent NotLoadedYet Held HubDataLost ReleaseTooOld NotConnected
DownloadFailed KeysChanged ManifestUntrusted ManifestMismatch VersionRollback VersionConflict
DigestMismatch ModelUnusable WeightsInvalid ModelSetAside ModelFailing LoadInterrupted DiskUnusable
AgentSilent ErrImagePull ErrImageNeverPull ImagePullBackOff CrashLoopBackOff InternalError Novel`.split(/\s/)

const why = (changes: Partial<FleetSnapshot>): string[] =>
  diagnose(fleet(changes)).map(({ severity, object, reason, cause, next, command, nodes }) =>
    [
      `  ${severity} ${object.kind} ${reason} [${nodes.map((group) => group.reason).join()}]`,
      cause,
      next,
      command,
    ].join(' | '),
  )

const record = (file: string, lines: string[]): Promise<void> =>
  expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`testdata/golden/${file}.txt`)

/** The rival has fewer nodes, so it comes first only if this reason is weak or an exclusion. */
const withRival = (reason: string) =>
  [reason, reason, 'Rival'].map((each, index) => ({
    node: `n${index}`,
    version: 1,
    reason: each,
    message: 'report',
  }))

it('records every reason of a participant', () => {
  const failed = [condition('Failed', 'True', 'QuorumNotReached')]
  const lines = PARTICIPANT_REASONS.flatMap((reason) => {
    const participants = [{ node: 'a', reason, message: 'report' }]
    const facts = {
      events: deriveEvents({}, { participants }).length,
      keptWithoutHub: mergePreviousIssues([], participants).length,
      selected: listParticipantProblems(campaign({ participants })).every(isSelected),
      first: listParticipantProblems(campaign({ participants: withRival(reason) }))[0]?.reason,
    }
    return [
      `${reason} ${JSON.stringify(facts)}`,
      ...why({ campaigns: [campaign({ participants })] }),
      ...why({ campaigns: [campaign({ participants, conditions: failed })] }),
    ]
  })
  return record('participant-reasons', lines)
})

it('records every reason of an agent', () => {
  const lines = AGENT_REASONS.flatMap((reason) => {
    const agents = [{ node: 'a', version: 1, reason, message: 'report' }]
    const samples = listModelSamples(model([], { agents, updated: '0/1' }) as EdgeModelResource)
    const facts = {
      events: deriveModelEvents({}, { agents }).length,
      eventsInRecovery: deriveModelEvents({ phase: 'Recovering' }, { phase: 'Recovering', agents }).length,
      counted: samples.find(([name, value]) => name === 'tributary_model_agents' && value === 1)?.[2],
      order: diagnose(fleet({ models: [model(HEALTHY, { agents: withRival(reason) })] }))[0]?.nodes.map(
        (group) => group.reason,
      ),
    }
    return [`${reason} ${JSON.stringify(facts)}`, ...why({ models: [model(HEALTHY, { agents })] })]
  })
  return record('agent-reasons', lines)
})

it('records when a node that cannot train is a problem of its profile', () => {
  const profiles = [profile({ readyNodes: 2 })]
  const changes = [{ ready: 'False' }, { ready: 'Unknown' }, { unschedulable: true }] as const
  const current = changes.map((change) => reconciled({ nodes: [aNode('a', change), aNode('b'), aNode('c')] }))
  const lines = current.flatMap((each) => [
    each.status?.participants?.[0]?.message ?? '',
    ...why({ campaigns: [each], profiles }),
  ])
  for (const each of current) {
    const participants = each.status?.participants?.map((entry) => ({ ...entry, message: 'in other words' }))
    const reworded = { ...each, status: { ...each.status, participants } }
    expect(why({ campaigns: [reworded], profiles })).toEqual(why({ campaigns: [each], profiles }))
  }
  return record('offline-nodes', lines)
})

it('records which model a profile without predictions points to', () => {
  const datasets = ['speed', 'jams'].map((name) => ({ name, sensor: 'segments', report: { model: name } }))
  const { spec } = profileWithSensor({ datasets, actuators: [] })
  const unserved = aModelSpec('speed', 'service')
  const served = { ...unserved, serving: { nodeSelector: {} } } as typeof unserved
  const elsewhere = {
    ...unserved,
    serving: { nodeSelector: { matchLabels: { site: 'moon' } } },
  } as typeof unserved
  const reconcile = (jams: typeof served | undefined, ...sources: string[]) => {
    const problems = sources.map((source) => ({
      node: 'a',
      source,
      reason: 'AgentUnreachable',
      message: 'no model',
    }))
    const twins = TwinsState.fromPartial({ problems, troubled: 1 })
    const models = new Map([['speed', served], ...(jams ? [['jams', jams] as const] : [])])
    const observed = aSensorProfile({ datasets, actuators: [] })
    const nodes = [aNode('a', { labels: observed.spec.nodeSelector.matchLabels ?? {} })]
    return decideProfile({
      now: NOW,
      profile: observed,
      nodes,
      collection: aCollection({ twins }, { models }),
    }).status
  }
  const statuses = [
    ...[undefined, unserved, elsewhere, { ...served, inputs: [] }].map((jams) => reconcile(jams)),
    reconcile(served, 'jams'),
    reconcile(served, 'jams', 'speed'),
    reconcile(served, ...Array<string>(20).fill('jams'), 'speed'),
  ]
  const lines = statuses.flatMap((status) => [
    status.conditions?.find(({ type }) => type === 'Reporting')?.message ?? '',
    ...why({ profiles: [profile(status, spec)] }),
  ])
  return record('reported-models', lines)
})
