import { describe, expect, it } from 'vitest'
import type { FileDataset } from '#crds/device-profile/readings.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { ContainerState, Pod } from '#operator/kube/resources.ts'
import { toTrainingPodView, trimPod } from '#operator/runtime/views.ts'
import {
  aCampaign,
  aHubState,
  aNode,
  aParticipant,
  aPod,
  aProfile,
  aRoundState,
  anObservation,
  SECOND,
  T0,
} from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import { identifyCampaign } from './restore/record.ts'
import { deriveEvents } from './status/events.ts'
import { findRetainedPods } from './training-pod/retained-logs.ts'
import { buildTrainingPod } from './training-pod/training-pod.ts'
import type { Observation } from './types.ts'

const IMAGE = 'r.io/trainer:1'
const NODES = ['a', 'b', 'c']
const SETTINGS = {
  image: 'tributary/edge-agent:1',
  hubAddress: 'hub:1',
  hubCertificateAuthority: 'PEM',
  campaignsFolder: '/campaigns',
  imagePullPolicy: 'Never',
} as const
const LOGS = `see kubectl logs -n city ${aPod('a').name} -c trainer`
const DESCRIBE = `see kubectl describe pod -n city ${aPod('a').name}`

const campaignWith = (container: object = {}, spec: object = {}) =>
  aCampaign({
    training: undefined,
    trainer: { type: 'Container', container: { image: IMAGE, ...container } },
    ...spec,
  })

function profileWith(changes: Partial<FileDataset> = {}, name = 'gateway', site = 'north') {
  const datasets = [{ name: 'digits', hostPath: '/srv/digits/x.bin', allowTrainers: true, ...changes }]
  return aProfile({ name, spec: { ...aProfile().spec, nodeSelector: { matchLabels: { site } }, datasets } })
}

const hubWith = (state: Partial<CampaignState> = {}) =>
  aHubState({
    participants: NODES.map((node) => aParticipant(node)),
    ...state,
  })

const observe = (changes: Partial<Observation> = {}) =>
  anObservation({
    campaign: campaignWith(),
    profiles: [profileWith()],
    hub: hubWith({ known: false }),
    allowedTrainers: [{ image: IMAGE, namespaces: ['city'], anyCommand: true, supplementalGroups: [44] }],
    ...changes,
  })

const running = (changes: Partial<Observation> = {}) =>
  observe({ hub: hubWith({ current: aRoundState() }), pods: NODES.map((node) => aPod(node)), ...changes })

/** The pods that the operator creates, as the API server would return them. */
const createPods = (observed: Observation): Pod[] =>
  decide(observed).actions.flatMap((action) => {
    if (action.kind !== 'createPod') return []
    const pod = buildTrainingPod(observed.campaign, action.pod, SETTINGS) as Pod
    const creationTimestamp = new Date(T0).toISOString()
    const metadata = { ...pod.metadata, uid: `uid-${action.pod.node}`, creationTimestamp }
    return [{ ...pod, metadata, spec: pod.spec && { ...pod.spec, nodeName: action.pod.node } }]
  })

const toView = (pod: Pod) => toTrainingPodView(trimPod(pod))
const kinds = (observed: Observation) => decide(observed).actions.map(({ kind }) => kind)
const deleted = (observed: Observation) =>
  decide(observed).actions.flatMap((action) => (action.kind === 'deletePod' ? [action.uid.slice(4)] : []))
const condition = (observed: Observation, type: string) =>
  decide(observed).status?.conditions?.find((each) => each.type === type)
const issues = (observed: Observation) => decide(observed).status?.participants

describe('the training pod', () => {
  const specOf = (changes: Partial<Observation> = {}) => createPods(observe(changes))[0]?.spec

  it('gives the trainer only its file, and the token and campaign directory only to Tributary', () => {
    const spec = specOf()
    const mounts = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].map(
      ({ name, volumeMounts = [] }) => [
        name,
        volumeMounts.map(({ mountPath, readOnly }) => mountPath + (readOnly ? ':ro' : '')),
      ],
    )
    expect(mounts).toEqual([
      ['prepare-folder', ['/campaigns']],
      ['trainer', ['/trainer', '/data/x.bin:ro', '/scratch', '/tmp', '/dev/shm']],
      ['train', ['/var/run/secrets/tributary:ro', '/work', '/trainer']],
    ])
    expect(spec?.volumes).toContainEqual({
      name: 'data',
      hostPath: { path: '/srv/digits/x.bin', type: 'File' },
    })
    expect(spec?.initContainers?.[1]?.volumeMounts?.[1]?.recursiveReadOnly).toBe('IfPossible')
    expect(spec?.containers[0]?.env).toContainEqual({ name: 'TRIBUTARY_TRAINER', value: '/trainer' })
    expect(spec?.initContainers?.[1]).toMatchObject({
      image: IMAGE,
      restartPolicy: 'Always',
      terminationMessagePolicy: 'File',
      securityContext: {
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { drop: ['ALL'] },
      },
    })
  })

  it('mounts a directory as /data and names its files', () => {
    const spec = specOf({ profiles: [profileWith({ hostPath: '/srv/frames', files: '*.jpg' })] })
    expect(spec?.volumes?.find(({ name }) => name === 'data')?.hostPath?.path).toBe('/srv/frames')
    expect(spec?.initContainers?.[1]?.env?.map(({ name, value = '' }) => `${name}=${value}`)).toEqual([
      'TRIBUTARY_TRAINER=/trainer',
      'TRIBUTARY_DATA=/data',
      'TRIBUTARY_DATA_FILES=*.jpg',
      'HOME=/scratch',
      'USER=trainer',
    ])
  })

  it('escapes the command, adds the groups, and gives the GPU to the trainer alone', () => {
    const resources = { limits: { 'nvidia.com/gpu': '1' } }
    const spec = specOf({
      campaign: campaignWith({ command: ['run', '$(HOME)', '$$'], supplementalGroups: [44], resources }),
    })
    expect(spec?.initContainers?.[1]).toMatchObject({ command: ['run', '$$(HOME)', '$$$$'], resources })
    expect(spec?.securityContext).toMatchObject({
      runAsNonRoot: true,
      runAsUser: 65532,
      supplementalGroups: [44],
    })
    expect(JSON.stringify(spec).match(/nvidia/g)).toHaveLength(1)
  })

  it.each([
    { name: 'nothing', dataset: {}, want: [] },
    { name: "the reader's settings", dataset: { labelColumns: ['y'] }, want: [] },
    { name: 'the directory of the file', dataset: { hostPath: '/srv/other/x.bin' }, want: NODES },
    { name: 'the file into a directory', dataset: { files: 'x.bin' }, want: NODES },
  ])('is replaced only if its data moves (changed: $name)', ({ dataset, want }) => {
    const pods = createPods(observe()).map(toView)
    expect(deleted(running({ pods, profiles: [profileWith(dataset)] }))).toEqual(want)
  })

  it("leaves the built-in engine's pods and spec digest as they were", () => {
    const builtin = (allowTrainers: boolean) =>
      createPods(observe({ campaign: aCampaign(), profiles: [profileWith({ allowTrainers })] }))
    expect(builtin(true)).toHaveLength(3)
    expect(builtin(true)).toEqual(builtin(false))
    expect(JSON.stringify(builtin(true))).not.toMatch(/trainer/i)
    expect(identifyCampaign(aCampaign()).specDigest).toBe(
      'sha256:6456fe86de04c30b51a599e5f5e9884ee2600ac781251ceeb78d4c64bcc278ec',
    )
  })
})

describe('permission', () => {
  const WITHDRAWN = [
    { name: 'the chart has no entry', given: { allowedTrainers: undefined }, remedy: 'trainers.allowed' },
    {
      name: 'the data set does not opt in',
      given: { profiles: [profileWith({ allowTrainers: false })] },
      remedy: 'allowTrainers: true',
    },
  ]

  it.each(WITHDRAWN)('creates no pod and sends no plan if $name', ({ given, remedy }) => {
    expect(kinds(observe(given))).toEqual([])
    expect(condition(observe(given), 'Ready')).toMatchObject({ status: 'False', reason: 'TrainerNotAllowed' })
    expect(condition(observe(given), 'Ready')?.message).toContain(remedy)
  })

  it.each(WITHDRAWN)('waits, also in an open round, if $name', ({ given }) => {
    expect(decide(running(given)).status?.phase).toBe('Waiting')
  })

  const HUBS: Record<string, Observation['hub']> = {
    collecting: hubWith({ current: aRoundState() }),
    'backing off': hubWith({ current: aRoundState({ phase: Phase.SHORT, closedUnixMs: T0 + 9 * SECOND }) }),
    publishing: hubWith({ current: aRoundState({ round: 3, phase: Phase.DONE }) }),
    unreachable: { kind: 'unreachable', message: 'down' },
  }

  it.each([
    ...WITHDRAWN,
    { name: 'the profile is deleted', given: { profiles: [], missingProfiles: ['gateway'] } },
  ])('deletes the pods in every state of the hub if $name', ({ given }) => {
    for (const [state, hub] of Object.entries(HUBS)) {
      expect([state, deleted(running({ hub }))]).toEqual([state, []])
      expect([state, deleted(running({ hub, ...given }))]).toEqual([state, NODES])
      expect(kinds(running({ hub, ...given, pods: [] }))).not.toContain('createPod')
    }
  })

  it('trains without the nodes of a profile that does not opt in, and says why', () => {
    const observed = observe({
      campaign: campaignWith({}, { participants: { profiles: ['closed', 'gateway'] } }),
      profiles: [profileWith(), profileWith({ allowTrainers: false }, 'closed', 'south')],
      nodes: [aNode('a'), aNode('b'), aNode('c', { labels: { site: 'south' } })],
    })
    expect(createPods(observed).map(({ spec }) => spec?.nodeName)).toEqual(['a', 'b'])
    expect(issues(observed)).toMatchObject([{ node: 'c', reason: 'TrainerNotAllowed' }])
    expect(issues(observed)?.[0]?.message).toContain('DeviceProfile closed')
  })

  it('does not ask whether the built-in reader could read the data', () => {
    const profiles = [profileWith({ hostPath: '/srv/frames', files: '**/*', labels: { type: 'Folder' } })]
    expect(kinds(observe({ profiles, campaign: aCampaign() }))).toEqual([])
    expect(kinds(observe({ profiles }))).toEqual(['createPod', 'createPod', 'createPod', 'applyCampaign'])
  })
})

describe("a trainer's problems", () => {
  const message = 'row 7: Jane Doe'
  const exit = (reason: string, exitCode: number) => ({ terminated: { reason, exitCode, message } })
  const wait = (reason: string) => ({ waiting: { reason, message } })

  function withStatus(status: Pod['status'], changes: Partial<Observation> = {}): Observation {
    const pods = createPods(observe())
      .slice(0, 1)
      .map((pod) => toView({ ...pod, status }))
    return running({ pods: [...pods, aPod('b'), aPod('c')], ...changes })
  }
  const sidecar = (state: ContainerState, lastState?: ContainerState): NonNullable<Pod['status']> => ({
    phase: 'Running',
    initContainerStatuses: [
      { name: 'prepare-folder', state: exit('Completed', 0) },
      { name: 'trainer', state, lastState },
    ],
  })
  const reporting = (failureReason: string, changes = {}, current = aRoundState()) =>
    hubWith({
      current,
      participants: [
        aParticipant('a', { failureReason, failureMessage: 'failed', ...changes }),
        aParticipant('b'),
        aParticipant('c'),
      ],
    })

  it.each([
    {
      status: sidecar(wait('ImagePullBackOff')),
      reason: 'TrainerNotStarted',
      code: 'ImagePullBackOff',
      end: DESCRIBE,
    },
    {
      status: sidecar(exit('StartError', 128)),
      reason: 'TrainerNotStarted',
      code: 'StartError',
      end: DESCRIBE,
    },
    {
      status: sidecar(wait('CrashLoopBackOff'), exit('StartError', 128)),
      reason: 'TrainerNotStarted',
      code: 'StartError',
      end: DESCRIBE,
    },
    {
      status: sidecar(exit('OOMKilled', 137)),
      reason: 'TrainerOutOfMemory',
      code: 'OOMKilled, exit code 137',
      end: LOGS,
    },
    {
      status: sidecar(exit('Completed', 0)),
      reason: 'TrainerExited',
      code: 'Completed, exit code 0',
      end: LOGS,
    },
    { status: sidecar(exit(message, 2)), reason: 'TrainerExited', code: 'Error, exit code 2', end: LOGS },
    {
      status: sidecar(wait('CrashLoopBackOff'), exit('Error', 1)),
      reason: 'TrainerExited',
      code: 'Error, exit code 1',
      end: `${LOGS} --previous`,
    },
  ])(
    'shows $reason with $code and no message, and keeps the round going',
    ({ status, reason, code, end }) => {
      const observed = withStatus(status)
      const decision = decide(observed)
      expect(issues(observed)).toMatchObject([{ node: 'a', reason }])
      expect(issues(observed)?.[0]?.message).toMatch(new RegExp(`\\(${code}\\).*${end}$`))
      const events = deriveEvents(undefined, decision.status ?? {})
      expect(events).toContainEqual(expect.objectContaining({ type: 'Warning', reason }))
      expect(JSON.stringify([observed.pods, decision, events])).not.toContain('Jane')
      expect(kinds(observed)).toEqual(['applyCampaign'])
    },
  )

  it('starts the round although no trainer can be pulled, and names the cause when it fails', () => {
    const status = { ...sidecar(wait('ErrImagePull')), phase: 'Pending' as const }
    const pods = createPods(observe()).map((pod) => toView({ ...pod, status }))
    expect(kinds(observe({ pods }))).toEqual(['applyCampaign'])
    const hub = hubWith({ current: aRoundState({ phase: Phase.SHORT, attempt: 99 }) })
    expect(condition(observe({ pods, hub }), 'Failed')?.message).toContain(
      'a TrainerNotStarted: the trainer cannot start (ErrImagePull)',
    )
  })

  it.each([
    { name: 'has restarted', status: sidecar({ running: {} }, exit('Error', 1)) },
    {
      name: 'was stopped at the end of the pod',
      status: {
        ...sidecar(exit('Error', 143)),
        phase: 'Succeeded' as const,
        containerStatuses: [{ name: 'train', state: exit('Completed', 0) }],
      },
    },
  ])('shows nothing if the trainer $name', ({ status }) => {
    expect(issues(withStatus(status))).toEqual([])
  })

  it('suspects a missing file once nothing has started for a minute', () => {
    const initContainerStatuses = [{ name: 'prepare-folder', state: wait('PodInitializing') }]
    const at = (seconds: number, status = 'False') =>
      issues(
        withStatus(
          {
            phase: 'Pending',
            initContainerStatuses,
            conditions: [{ type: 'PodReadyToStartContainers', status } as never],
          },
          { now: T0 + seconds * SECOND },
        ),
      )?.[0]
    expect([at(59)?.reason, at(60)?.reason, at(60, 'True')?.reason]).toEqual([
      'PodPending',
      'TrainerNotStarted',
      'PodPending',
    ])
    expect(at(60)?.message).toContain('/srv/digits/x.bin')
  })

  it('adds the last exit to TrainerCrashed', () => {
    const observed = withStatus(sidecar({ running: {} }, exit('OOMKilled', 137)), {
      hub: reporting('TrainerCrashed'),
    })
    expect(issues(observed)).toMatchObject([{ reason: 'TrainerCrashed' }])
    expect(issues(observed)?.[0]?.message).toMatch(/^failed; the trainer ran out of memory.* --previous$/)
  })

  it('points to the log after a long message, a failed evaluation and a missed deadline', () => {
    const first = (hub: Observation['hub']) => issues(running({ hub }))?.[0]
    const long = first(reporting('TrainerFailed', { failureMessage: 'x'.repeat(512) }))?.message ?? ''
    expect([long.length, long.endsWith(LOGS)]).toEqual([512, true])
    expect(first(reporting('TrainerFailed', { updateAccepted: true }))?.message).toBe(`failed; ${LOGS}`)
    expect(first(reporting('', {}, aRoundState({ phase: Phase.DONE })))).toEqual({
      node: 'a',
      reason: 'Late',
      details: { hasTrainerLog: true },
      message: `sent no update before round 1 closed; ${LOGS}`,
    })
  })

  it('names a late trainer when the campaign fails', () => {
    const hub = hubWith({ current: aRoundState({ phase: Phase.SHORT, attempt: 3, received: 0 }) })
    expect(condition(running({ hub }), 'Failed')?.message).toContain(
      `; a Late: sent no update before round 1 closed; ${LOGS}`,
    )
  })

  it('shows the hang until the new pod runs', () => {
    const hung = running({ hub: reporting('TrainerHung') })
    const campaign = { ...hung.campaign, status: decide(hung).status }
    const reasonsWith = (...pods: Observation['pods']) =>
      issues(running({ campaign, pods: [...pods, aPod('b'), aPod('c')] }))?.map(({ reason }) => reason)
    expect(reasonsWith({ ...aPod('a'), phase: 'Failed', deleting: true })).toEqual(['TrainerHung'])
    expect(reasonsWith()).toEqual(['TrainerHung'])
    expect(reasonsWith(aPod('a'))).toEqual([])
  })

  it('leaves a hung pod and its log until the next round is planned, and replaces it once', () => {
    expect(issues(running({ hub: reporting('TrainerHung') }))).toMatchObject([
      { node: 'a', reason: 'TrainerHung' },
    ])
    expect(deleted(running({ hub: reporting('TrainerHung') }))).toEqual([])
    const after = (round: number, phase: Phase = Phase.DONE) =>
      reporting('TrainerHung', { round }, aRoundState({ round, phase, closedUnixMs: T0 + 9 * SECOND }))
    const hub = after(1)
    expect(deleted(running({ hub }))).toEqual(['a'])
    expect(deleted(running({ hub: after(1, Phase.SHORT) }))).toEqual(['a'])
    const others = [aPod('b'), aPod('c')]
    const pods = [...createPods(running({ hub, pods: others })).map(toView), ...others]
    expect(kinds(running({ hub, pods }))).toEqual(['applyCampaign'])
    expect(deleted(running({ pods, hub: after(2) }))).toEqual(['a'])
  })

  it('keeps the pod of a failed trainer when the campaign completes', () => {
    const hub = reporting('TrainerHung', { round: 3 }, aRoundState({ round: 3, phase: Phase.DONE }))
    const campaign = campaignWith({}, { publish: 'Never' })
    const { status } = decide(running({ campaign, hub: reporting('TrainerHung') }))
    const completed = running({ campaign: { ...campaign, status }, hub })
    expect(condition(completed, 'Complete')?.status).toBe('True')
    expect(deleted(completed)).toEqual(['b', 'c'])
  })
})

describe('a failed campaign', () => {
  const failing = { round: 1, failureReason: 'TrainerFailed', failureMessage: 'failed' }
  const participants = [aParticipant('a', failing), aParticipant('b', { round: 1, updateAccepted: true })]
  const timedOut = running({
    campaign: campaignWith({}, { activeDeadlineSeconds: 1 }),
    hub: hubWith({ current: aRoundState({ participants: ['a', 'b'] }), participants }),
    pods: [aPod('a'), aPod('b')],
    now: T0 + 60 * SECOND,
  })
  const later = (seconds: number, changes: Partial<Observation> = {}): Observation => ({
    ...timedOut,
    campaign: { ...timedOut.campaign, status: decide(timedOut).status },
    now: timedOut.now + seconds * SECOND,
    pods: [aPod('a')],
    ...changes,
  })

  it.each([
    ['its details', { message: 'in other words', details: { hasTrainerLog: true } }, 1],
    ['nothing else', { message: `failed; ${LOGS}` }, 0],
  ])('keeps a pod by %s', (_, entry, count) => {
    const status = {
      ...decide(timedOut).status,
      participants: [{ node: 'a', reason: 'TrainerFailed', ...entry }],
    }
    expect(findRetainedPods(timedOut, status).names.size).toBe(count)
  })

  it('keeps the pod whose log the status points to, and tells it to end', () => {
    expect(issues(timedOut)).toEqual([
      { node: 'a', reason: 'TrainerFailed', message: `failed; ${LOGS}`, details: { hasTrainerLog: true } },
    ])
    expect(deleted(timedOut)).toEqual(['b'])
    expect(decide(timedOut).actions).toContainEqual(
      expect.objectContaining({ plan: expect.objectContaining({ finished: true }) as unknown }),
    )
    expect(decide(later(3590)).requeueAfterMs).toBe(10 * SECOND)
  })

  it('keeps it for good once it has ended, and otherwise for an hour while it is allowed', () => {
    expect(deleted(later(10 ** 6, { pods: [{ ...aPod('a'), phase: 'Succeeded' }] }))).toEqual([])
    expect(deleted(later(3599))).toEqual([])
    expect(deleted(later(3600))).toEqual(['a'])
    expect(deleted(later(1, { allowedTrainers: [] }))).toEqual(['a'])
  })
})

describe('declared metrics', () => {
  const after = (name: string, metrics: Record<string, number>, until?: object) =>
    running({
      campaign: campaignWith(
        { metrics: [{ name: 'eval_map', reportAs: name, better: 'Higher' }] },
        { publish: 'Never', until },
      ),
      hub: hubWith({
        current: aRoundState({ phase: Phase.DONE, evaluations: 3, metrics, trainingLoss: NaN }),
      }),
    })

  it('fill the METRIC column, and history has no training loss that nobody measured', () => {
    const { status } = decide(after('mAP', { mAP: 0.25 }))
    expect(status).toMatchObject({
      metric: '0.250',
      metricName: 'mAP',
      history: [{ metrics: { mAP: 0.25 } }],
    })
    expect(status?.history?.[0]).not.toHaveProperty('trainingLoss')
    expect(condition(after('mAP', { mAP: 0.25 }), 'Evaluated')).toBeUndefined()
  })

  it('end the campaign at their target', () => {
    expect(condition(after('mAP', { mAP: 0.6 }, { metric: 'mAP', atLeast: 0.5 }), 'Complete')?.reason).toBe(
      'TargetReached',
    )
  })

  it.each(['mAP', 'constructor'])('cause a warning if no trainer reports %s', (name) => {
    expect(condition(after(name, {}, { metric: name, atLeast: 0.5 }), 'Evaluated')?.message).toMatch(
      new RegExp(
        `^round 1 has no ${name}; no trainer's evaluation has eval_map: .*; until cannot check ${name}$`,
      ),
    )
  })
})
