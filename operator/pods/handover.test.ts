import { describe, expect, it } from 'vitest'
import { buildTrainingPod } from '#operator/federated-round/training-pod/training-pod.ts'
import { aCampaign } from '#operator/testing/builders.ts'

const SETTINGS = {
  image: 'edge-agent:1',
  imagePullPolicy: 'Never' as const,
  hubAddress: '192.0.2.1:30843',
  hubCertificateAuthority: 'PEM',
  campaignsFolder: '/campaigns',
  agentFolder: '/srv/agent',
}
const POD = {
  name: 'digits-1',
  node: 'a',
  modelUid: 'uid-model',
  dataset: { hostPath: '/srv/a.csv', labelColumns: ['label'] },
}
const DITTO = { type: 'Ditto', ditto: { lambda: 1 } }

function buildSpec(spec: object) {
  return buildTrainingPod(aCampaign(spec, { namespace: 'city', uid: 'uid-campaign' }), POD, SETTINGS).spec
}

describe('the handover directory of a training pod', () => {
  it.each([DITTO, { ...DITTO, serve: 'Global' }])(
    'is not mounted without the opt-in: %j',
    (personalization) => {
      expect(buildSpec({ personalization })).toEqual(buildSpec({}))
    },
  )

  it("is only the campaign's own, and is prepared by the init container", () => {
    const spec = buildSpec({ personalization: { ...DITTO, serve: 'Personalized' }, publish: 'EveryRound' })
    expect(spec?.volumes?.filter(({ hostPath }) => hostPath?.path?.startsWith('/srv/agent'))).toEqual([
      {
        name: 'handover',
        hostPath: { path: '/srv/agent/personal/city/digits/uid-campaign', type: 'DirectoryOrCreate' },
      },
    ])
    const [prepare] = spec?.initContainers ?? []
    const [train] = spec?.containers ?? []
    for (const container of [prepare, train])
      expect(container?.volumeMounts).toContainEqual({ name: 'handover', mountPath: '/handover' })
    expect(prepare?.args).toContain('--handover-folder=/handover')
    expect(train?.env?.slice(-2)).toEqual([
      { name: 'TRIBUTARY_HANDOVER_MODEL', value: 'uid-model' },
      { name: 'TRIBUTARY_HANDOVER_EVERY_ROUND', value: 'true' },
    ])
  })
})
