// Builders with defaults for table tests of `decide`, so that a test sets only the fields that matter.
import { withFiles } from '#crds/device-profile/readings.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { FINALIZER } from '#crds/common/names.ts'
import {
  CampaignState,
  ParticipantState,
  RoundState,
  RoundState_Phase as Phase,
} from '#federation/wire/generated/tributary.ts'
import type { Observation } from '../federated-round/types.ts'
import { getPodName } from '../federated-round/participants/participants.ts'
import type { ZoneStatus } from '#operator/federated-round/edge-controllers/placement.ts'
import type { EdgeControllerView, DataProfile, FederatedRound, NodeView, PodView } from '../runtime/types.ts'
import { getControllerPodName } from '../federated-round/edge-controllers/pod-state.ts'
import { resolveSpec } from '#crds/federated-round/effective.ts'
import { OLD_DEFAULTS } from '#crds/federated-round/settings-status.ts'

/** 2026-01-01T00:00:00Z, the creation time of the test campaigns. */
export const T0 = Date.UTC(2026, 0, 1)

export const SECOND = 1000

export function aNode(name: string, changes: Partial<NodeView> = {}): NodeView {
  return {
    name,
    labels: { site: 'north' },
    ready: 'True',
    readySince: '2026-01-01T00:00:00Z',
    unschedulable: false,
    taints: [],
    ...changes,
  }
}

export function aProfile(changes: Partial<DataProfile> = {}): DataProfile {
  const identified = identity('gateway', 'uid-profile')
  const spec = DeviceProfileSpec.parse({
    nodeSelector: { matchLabels: { site: 'north' } },
    datasets: [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }],
  })
  return {
    ...identified,
    spec: withFiles({ ...identified, spec }),
    status: undefined,
    ...changes,
  }
}

/** The spec gets no `offlineSeconds` and the Tail split, unless it sets them. */
export function aCampaign(spec: object = {}, changes: Partial<FederatedRound> = {}): FederatedRound {
  return {
    ...identity('digits', 'uid-round'),
    finalizers: [FINALIZER],
    spec: resolveSpec(
      FederatedRoundSpec.parse({
        modelRef: { name: 'digits' },
        dataset: 'digits',
        rounds: 3,
        participants: { profiles: ['gateway'] },
        completion: { minUpdates: 2, deadlineSeconds: 60 },
        training: { loss: { type: 'SoftmaxCrossEntropy' } },
        ...spec,
      }),
      { fixed: { defaultsOf: OLD_DEFAULTS } },
    ),
    status: undefined,
    ...changes,
  }
}

export function aPod(node: string, changes: Partial<PodView> = {}): PodView {
  return {
    name: getPodName({ name: 'digits', uid: 'uid-round' }, node),
    uid: `uid-${node}`,
    node,
    isBound: true,
    createdAt: T0,
    phase: 'Running',
    deleting: false,
    reason: '',
    message: '',
    ...changes,
  }
}

/** Builds an edge controller pod, by default for zone `north` in epoch 1. */
export function anEdgeController(
  node: string,
  changes: Partial<EdgeControllerView> = {},
): EdgeControllerView {
  const { zone = 'north', epoch = 1 } = changes
  const name = getControllerPodName({ name: 'digits', uid: 'uid-round' }, zone, epoch)
  return { ...aPod(node), name, uid: `uid-${zone}-${epoch}`, zone, epoch, ...changes }
}

/** Builds the status of a zone whose controller pod has been observed. */
export function aZoneStatus(node: string, changes: Partial<ZoneStatus> = {}): ZoneStatus {
  const { zone = 'north', epoch = 1 } = changes
  const { name: pod, uid: podUid } = anEdgeController(node, { zone, epoch })
  const placedAt = '2025-12-31T00:00:00Z'
  return { zone, epoch, node, pod, podUid, placedAt, state: 'Connected', received: 0, wanted: 1, ...changes }
}

export function aRoundState(changes: Partial<RoundState> = {}): RoundState {
  return RoundState.fromPartial({
    round: 1,
    attempt: 1,
    phase: Phase.COLLECTING,
    wanted: 3,
    minimumUpdates: 2,
    participants: ['a', 'b', 'c'],
    openedUnixMs: T0,
    deadlineUnixMs: T0 + 60 * SECOND,
    ...changes,
  })
}

export function aParticipant(node: string, changes: Partial<ParticipantState> = {}): ParticipantState {
  return ParticipantState.fromPartial({ node, connected: true, round: 1, ...changes })
}

export function aHubState(changes: Partial<CampaignState> = {}): Observation['hub'] {
  return { kind: 'known', state: CampaignState.fromPartial({ uid: 'uid-round', known: true, ...changes }) }
}

/** Defaults to three Ready nodes (a, b, c), an admitted model, and a hub with no record of the campaign. */
export function anObservation(changes: Partial<Observation> = {}): Observation {
  return {
    now: T0 + 10 * SECOND,
    campaign: aCampaign(),
    model: { uid: 'uid-model', admitted: 'Yes', message: '', agents: [] },
    profiles: [aProfile()],
    missingProfiles: [],
    nodes: ['a', 'b', 'c'].map((name) => aNode(name)),
    pods: [],
    edgeControllers: [],
    hub: aHubState({ known: false }),
    ...changes,
  }
}

function identity(name: string, uid: string) {
  return {
    namespace: 'city',
    name,
    uid,
    resourceVersion: '1',
    generation: 1,
    createdAt: T0,
    deleting: false,
    finalizers: [] as string[],
  }
}
