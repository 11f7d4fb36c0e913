// Objects for tests. Campaign statuses come from the operator's own decisions where a test depends on their wording.
import { buildRecord } from '#crds/campaign-record/build.ts'
import { getRecordName } from '#crds/campaign-record/identity.ts'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import type { Condition } from '#crds/common/kubernetes.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { decide } from '#operator/federated-round/decide.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import { aCampaign, anObservation, T0 } from '#operator/testing/builders.ts'
import type { CampaignRecord } from '../campaign-source.ts'
import type {
  Campaign,
  FleetSnapshot,
  Metadata,
  Model,
  Profile,
  SystemPod,
  SystemState,
} from '../snapshot.ts'

export const NOW = T0 + 20_000

/** The time this many seconds after the objects were created. */
export const at = (seconds: number): string => new Date(T0 + seconds * 1000).toISOString().replace('.000', '')

export function metadata(name: string, changes: Partial<Metadata> = {}): Metadata {
  return { name, namespace: 'city', uid: `uid-${name}`, generation: 1, creationTimestamp: at(0), ...changes }
}

export function condition(
  type: string,
  status: Condition['status'],
  reason: string,
  message = '',
): Condition {
  return { type, status, reason, message, lastTransitionTime: at(10) }
}

export function campaign(status: Campaign['status'] = {}, spec: object = {}, name = 'digits'): Campaign {
  return {
    metadata: metadata(name),
    spec: aCampaign(spec).spec,
    status: { observedGeneration: 1, ...status },
  }
}

/** A campaign with the status that the operator writes for this observation. */
export function reconciled(changes: Partial<Observation>, name = 'digits'): Campaign {
  const observed = anObservation(changes)
  return { metadata: metadata(name), spec: observed.campaign.spec, status: decide(observed).status }
}

export function model(conditions: Condition[], status: Model['status'] = {}, name = 'digits'): Model {
  const spec = EdgeModelSpec.parse({})
  return { metadata: metadata(name), spec, status: { observedGeneration: 1, conditions, ...status } }
}

export function profile(status: Profile['status'] = {}, spec: object = {}): Profile {
  const datasets = [{ name: 'digits', hostPath: '/srv/digits.csv', labelColumns: ['label'] }]
  return {
    metadata: metadata('gateway'),
    spec: DeviceProfileSpec.parse({ nodeSelector: { matchLabels: { site: 'north' } }, datasets, ...spec }),
    status: { observedGeneration: 1, matchedNodes: 3, readyNodes: 3, ...status },
  }
}

export function fleet(changes: Partial<FleetSnapshot>): FleetSnapshot {
  return { now: NOW, campaigns: [], models: [], profiles: [profile()], ...changes }
}

export function systemPod(component: string, status?: SystemPod['status']): SystemPod {
  return {
    metadata: { name: `tributary-${component}-0`, labels: { 'app.kubernetes.io/component': component } },
    status: status ?? { conditions: [{ type: 'Ready', status: 'True' }] },
  }
}

export function system(changes: SystemState = {}, renewedSeconds = 19): SystemState {
  const spec = { renewTime: at(renewedSeconds), leaseDurationSeconds: 45 }
  const pods = [systemPod('hub'), systemPod('operator')]
  return { namespace: 'fl', lease: { metadata: metadata('tributary-operator'), spec }, pods, ...changes }
}

/** Each round takes 10 s and 3 kB, and improves on the last. */
export function round(number: number, changes: Partial<LoggedRound> = {}): LoggedRound {
  return {
    round: number,
    updates: 3,
    wanted: 3,
    samples: 300,
    evaluations: 3,
    completedAt: at(10 * number),
    bytesUp: 1000,
    bytesDown: 2000,
    totalBytesUp: 1000 * number,
    totalBytesDown: 2000 * number,
    metrics: { accuracy: number / (number + 1), loss: 1 / number },
    ...changes,
  }
}

export const rounds = (count: number): LoggedRound[] =>
  Array.from({ length: count }, (_, index) => round(index + 1))

export function record(of: Campaign, logged: LoggedRound[]): CampaignRecord {
  return {
    metadata: metadata(getRecordName(of), { namespace: of.metadata.namespace }),
    spec: buildRecord(of, { nowMs: NOW, rounds: logged }),
  }
}
