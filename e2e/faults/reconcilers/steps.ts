// Steps and manifests shared by the scenarios.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { API_VERSION } from '#crds/common/names.ts'
import { RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import type { Applied, KubeObject, ResourceType } from '#operator/kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import type {
  DeviceProfileResource,
  EdgeModelResource,
  FederatedRoundResource,
} from '#operator/runtime/custom-resources.ts'

import type { Fixture } from './fixture.ts'

export const NAME = 'digits'
export const PROFILE = 'gateway'

export async function applyAll(fixture: Fixture, spec: object): Promise<void> {
  await fixture.direct.create(deviceProfiles, profileManifest(fixture))
  await fixture.direct.create(edgeModels, modelManifest(fixture))
  await fixture.direct.create(federatedRounds, roundManifest(fixture, spec))
}

export interface Attempt {
  attempt?: number
  /** Expected number of pods: training pods plus any edge controllers. */
  pods?: number
}

export async function waitForTraining(
  fixture: Fixture,
  round: number,
  { attempt = 1, pods = 3 }: Attempt = {},
): Promise<void> {
  const isOpen = (): boolean =>
    [...fixture.hub.campaigns.values()].some(
      ({ plan, state: { current } }) =>
        plan.uid === getRound(fixture)?.metadata.uid &&
        current?.round === round &&
        current.attempt === attempt &&
        current.phase === RoundState_Phase.COLLECTING,
    )
  await fixture.until(`round ${round}.${attempt} is open and ${pods} pods run`, () => {
    return isOpen() && fixture.world.running().length === pods && fixture.world.truth.pods.size === pods
  })
}

export async function waitForEnd(fixture: Fixture, phase: string): Promise<void> {
  await fixture.until(`the campaign is ${phase}`, () => getRound(fixture)?.status?.phase === phase)
  await fixture.until('no pod is left', () => fixture.world.truth.pods.size === 0)
}

export async function removeAll(fixture: Fixture): Promise<void> {
  await remove(fixture, federatedRounds, NAME)
  await remove(fixture, edgeModels, NAME)
  await remove(fixture, deviceProfiles, PROFILE)
  await fixture.checkpoint('removed')
}

export async function remove(fixture: Fixture, type: ResourceType<KubeObject>, name: string): Promise<void> {
  const caches = { FederatedRound: 'rounds', EdgeModel: 'models', DeviceProfile: 'profiles' } as const
  await fixture.direct.delete(type, { namespace: fixture.namespace, name })
  const cache = fixture.world.truth[caches[type.kind as keyof typeof caches]]
  await fixture.until(`${type.kind} ${name} is gone`, () => cache.size === 0)
}

export async function edit(
  fixture: Fixture,
  type: ResourceType<KubeObject>,
  name: string,
  spec: object,
): Promise<void> {
  await fixture.direct.mergePatch(type, { namespace: fixture.namespace, name }, { spec })
}

export const getRound = ({ world, namespace }: Fixture): FederatedRoundResource | undefined =>
  world.truth.rounds.get({ namespace, name: NAME })
export const getModel = ({ world, namespace }: Fixture): EdgeModelResource | undefined =>
  world.truth.models.get({ namespace, name: NAME })

export function profileManifest({ namespace }: Fixture): Applied<DeviceProfileResource> {
  const datasets = [{ name: NAME, hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }]
  const spec = { nodeSelector: { matchLabels: { tier: 'edge' } }, datasets }
  return { apiVersion: API_VERSION, kind: 'DeviceProfile', metadata: { name: PROFILE, namespace }, spec }
}

export function modelManifest({ namespace }: Fixture, more: object = {}): Applied<EdgeModelResource> {
  const spec = { source: { storageUri: 'configmap://digits/model.onnx' }, ...more }
  return { apiVersion: API_VERSION, kind: 'EdgeModel', metadata: { name: NAME, namespace }, spec }
}

export function roundManifest({ namespace }: Fixture, more: object): Applied<FederatedRoundResource> {
  const spec = {
    modelRef: { name: NAME },
    dataset: NAME,
    rounds: 1,
    participants: { profiles: [PROFILE] },
    completion: { minUpdates: 2 },
    training: { loss: { type: 'SoftmaxCrossEntropy' } },
    ...more,
  } as unknown as FederatedRoundSpec
  return { apiVersion: API_VERSION, kind: 'FederatedRound', metadata: { name: NAME, namespace }, spec }
}
