// The real dashboard server over a sample fleet of 200 campaigns and 10,000 nodes, in the store of a local run.
import { randomUUID } from 'node:crypto'
import { buildRecord } from '#crds/campaign-record/build.ts'
import { getRecordName } from '#crds/campaign-record/identity.ts'
import { API_VERSION } from '#crds/common/names.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Manifest } from '#crds/testing/manifests.ts'
import { createLocalKubeClient } from '#local/kube/client.ts'
import { ObjectStore } from '#local/kube/store.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import {
  campaignRecords,
  deviceProfiles,
  edgeModels,
  federatedRounds,
  privacyBudgets,
} from '#operator/runtime/custom-resources.ts'
import { toDetailReader } from '#operator/runtime/detail-reader.ts'
import { startDashboard } from '../server/http/server.ts'
import type { Source } from '../server/source.ts'
import { startLocalSource } from '../server/sources/local.ts'
import { createCampaigns, type SampleCampaign } from './campaigns.ts'
import { ago, NAMESPACE } from './common.ts'
import { answerAsHub } from './hub.ts'
import { MODELS, PROFILES } from './objects.ts'
import { BUDGET, createPrivateCampaign } from './privacy.ts'

export interface SampleFleet extends AsyncDisposable {
  /** The address of a page, with the token. */
  at(path: string): string
  readonly kube: KubeClient
  readonly source: Source
  /** Replaces methods of the source, until the result is disposed. */
  override(methods: Partial<Source>): Disposable
}

const SPECS = {
  FederatedRound: FederatedRoundSpec,
  EdgeModel: EdgeModelSpec,
  DeviceProfile: DeviceProfileSpec,
}

/** Applies the defaults, which the store does not. */
export function place({ metadata, spec, ...manifest }: Manifest): Manifest {
  const schema = SPECS[manifest.kind as keyof typeof SPECS]
  return { ...manifest, metadata: { ...metadata, namespace: NAMESPACE }, spec: schema.parse(spec) }
}

export async function startSampleFleet(assets: string): Promise<SampleFleet> {
  const { clock, random } = createHarness()
  let createdAt: string | undefined
  const now = (): number => (createdAt === undefined ? clock.now() : Date.parse(createdAt))
  const kube = createLocalKubeClient(
    new ObjectStore({ clock: { ...clock, now }, newUid: () => randomUUID() }),
  )
  createdAt = ago(100 * 86_400)
  for (const { manifest, status } of MODELS) {
    await kube.create(edgeModels, place(manifest))
    await kube.applyStatus(edgeModels, { ...place(manifest), status })
  }
  for (const { manifest, status } of PROFILES) {
    await kube.create(deviceProfiles, place(manifest))
    await kube.applyStatus(deviceProfiles, { ...place(manifest), status })
  }
  await kube.create(privacyBudgets, BUDGET)
  await kube.applyStatus(privacyBudgets, BUDGET)
  for (const campaign of [...createCampaigns(199), createPrivateCampaign()]) {
    createdAt = new Date(Date.parse(campaign.rounds[0]?.completedAt ?? ago(1300)) - 45_000).toISOString()
    await addCampaign(kube, campaign, clock.now())
  }
  createdAt = undefined
  const details = toDetailReader((request) => Promise.resolve(answerAsHub(request)))
  const local = startLocalSource({ title: 'sample', client: kube, clock, random, details })
  const dashboard = await startDashboard({ port: 0, assets })
  dashboard.show(local)
  const { origin, hash } = new URL(dashboard.url)
  return {
    at: (path) => origin + path + hash,
    kube,
    source: local,
    override: (methods) => {
      dashboard.show({ ...local, ...methods })
      return { [Symbol.dispose]: () => dashboard.show(local) }
    },
    [Symbol.asyncDispose]: async () => {
      await dashboard[Symbol.asyncDispose]()
      await local[Symbol.asyncDispose]()
    },
  }
}

async function addCampaign(
  kube: KubeClient,
  { manifest, status, rounds, isDeleted }: SampleCampaign,
  nowMs: number,
): Promise<void> {
  const created = await kube.create(federatedRounds, place(manifest))
  await kube.applyStatus(federatedRounds, { ...place(manifest), status })
  if (rounds.length > 0) {
    await kube.create(campaignRecords, {
      apiVersion: API_VERSION,
      kind: 'CampaignRecord',
      metadata: { name: getRecordName(created), namespace: NAMESPACE },
      spec: buildRecord({ ...created, status }, { nowMs, rounds }),
    })
  }
  if (isDeleted) await kube.delete(federatedRounds, { namespace: NAMESPACE, name: manifest.metadata.name })
}
