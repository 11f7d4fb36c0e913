// What 0.6.0 stores about offline nodes, edited campaigns and unconfirmed charges, on the hub and in the cluster.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Names from '#crds/common/names.ts'
import type * as Campaigns from '#crds/federated-round/federated-round.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import type * as Hashes from '#operator/federated-round/spec-hashes.ts'

import type { Formats, Load } from '../format.ts'
import { ATTEMPT, createCampaign, createRound, loadCampaign, loadRound } from './campaign.ts'
import { parseSpec, readResource, writeResource } from './history.ts'
import { describeAccount, ENTRY, ROWS } from './privacy.ts'

interface StoredCampaign {
  readonly spec: Campaigns.FederatedRoundSpec
  readonly status: unknown
}

const RESOURCES = { requests: { cpu: '1' }, limits: { memory: '1Gi' } }
/** It sets the fields that 0.6.0 added, and the settings that the pods' hashes cover. */
const CAMPAIGN = minimalRound({
  completion: { minUpdates: 2, offlineSeconds: 60 },
  training: { loss: { type: 'SoftmaxCrossEntropy' }, classWeights: 'Balanced', storeClassWeights: true },
  maxOfflineSeconds: 600,
  template: {
    resources: RESOURCES,
    tolerations: [{ key: 'edge', operator: 'Exists' }],
    imagePullSecrets: [{ name: 'registry' }],
  },
  hierarchy: { type: 'Zones', zones: { controller: { resources: RESOURCES, priorityClassName: 'edge' } } },
})

async function hashSpec(load: Load, spec: Campaigns.FederatedRoundSpec) {
  const hashes = await load<typeof Hashes>('operator/federated-round/spec-hashes.ts')
  const { LABELS } = await load<typeof Names>('crds/common/names.ts')
  return {
    finalSpec: hashes.hashFields(spec),
    labels: {
      trainingPod: { [LABELS.settingsHash]: hashes.hashPodSettings(spec) },
      edgeController: { [LABELS.settingsHash]: hashes.hashControllerSettings(spec) },
    },
  }
}

export const CAMPAIGN_EDIT_FORMATS: Formats = {
  "a campaign's plan with offlineSeconds and a starting node": {
    write: async (load, folder) => {
      const participants = ['a', 'b'].map((node) => ({ node, pod: `pod-${node}`, isStarting: node === 'b' }))
      await createCampaign(load, folder, { participants, offlineSeconds: 45 })
    },
    read: async (load, folder) => (await loadCampaign(load, folder)).plan,
  },
  'a round that was paused': {
    write: async (load, folder) => {
      await createRound(load, folder, { ...ATTEMPT, pausedForMs: 1500 })
    },
    read: async (load, folder) => (await loadRound(load, folder)).attempt,
  },
  "a PrivacyBudget's account with rounds that are known to have run": describeAccount([
    { ...ENTRY, campaign: 'running', uid: 'u1', mechanism: { type: 'Rows', ...ROWS } },
    {
      ...ENTRY,
      campaign: 'ended',
      uid: 'u2',
      mechanism: { type: 'Rows', ...ROWS },
      closed: 'Unconfirmed',
      knownSpent: 1,
    },
  ]),
  "a FederatedRound's final spec, and its pods' settings hashes": {
    write: async (load, folder) => {
      const spec = await parseSpec(load, CAMPAIGN)
      const { finalSpec, labels } = await hashSpec(load, spec)
      await writeResource(folder, 'FederatedRound', { spec, status: { finalSpec } })
      await writeFile(join(folder, 'labels.json'), JSON.stringify(labels))
    },
    // The operator hashes the stored spec again. If it gets other hashes, it reports edits that nobody made.
    // It tolerates a new default in `finalSpec`, but not in the pods' labels.
    read: async (load, folder) => {
      const { FederatedRoundStatus } = await load<typeof Campaigns>('crds/federated-round/federated-round.ts')
      const stored = JSON.parse(await readFile(join(folder, 'resource.json'), 'utf8')) as StoredCampaign
      const { spec } = await readResource(load, folder)
      return {
        spec,
        status: FederatedRoundStatus.parse(stored.status),
        finalSpec: (await hashSpec(load, stored.spec)).finalSpec,
        labels: (await hashSpec(load, await parseSpec(load, { spec } as never))).labels,
      }
    },
  },
}
