import { describe, expect, it } from 'vitest'
import { buildEdgeControllerPod } from '#operator/federated-round/edge-controllers/manifest.ts'
import { TOKEN_DIR } from '#operator/pods/edge-pod.ts'
import { buildTrainingPod, WORK_DIR } from '#operator/federated-round/training-pod/training-pod.ts'
import { DATA_DIR } from '#operator/federated-round/training-pod/profile-config.ts'
import type { Pod } from '#operator/kube/resources.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { buildPodCommand } from './command.ts'

const SETTINGS = {
  image: 'edge-agent:1',
  imagePullPolicy: 'Never' as const,
  hubAddress: '127.0.0.1:1',
  hubCertificateAuthority: 'PEM',
  campaignsFolder: '/campaigns',
}
const PLACE = { node: 'a', disk: '/run/a/disk', podDir: '/run/a/pods/1' }
const withUid = (pod: object): Pod => {
  const made = pod as Pod
  return { ...made, metadata: { ...made.metadata, uid: 'uid-1' } }
}

describe('buildPodCommand', () => {
  it("maps a training pod's volumes to the node's disk and its token to the pod's directory", () => {
    const dataset = { hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }
    const pod = buildTrainingPod(aCampaign(), { name: 'digits-1', node: 'a', dataset }, SETTINGS)
    const command = buildPodCommand(withUid(pod), PLACE)
    expect(command.arguments).toEqual([
      'train',
      '--token-file=/run/a/pods/1/token/token',
      '--data-folder=/run/a/disk/srv/digits',
      '--work-folder=/run/a/disk/campaigns/uid-round',
    ])
    expect(command.tokenFile).toBe('/run/a/pods/1/token/token')
    expect(command.environment).toMatchObject({
      TRIBUTARY_WORK_IS_SCRATCH: 'true',
      TRIBUTARY_NODE_NAME: 'a',
      TRIBUTARY_POD_UID: 'uid-1',
      TRIBUTARY_DATASET: '{"labelColumns":["label"],"path":"/run/a/disk/srv/digits/samples.csv"}',
    })
  })

  it.each([DATA_DIR, WORK_DIR, TOKEN_DIR, '/tmp/a "b" \\ $&'])(
    'rewrites the data path only once if the temporary directory is under %s',
    (root) => {
      const dataset = { hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }
      const pod = buildTrainingPod(aCampaign(), { name: 'digits-1', node: 'a', dataset }, SETTINGS)
      const { environment } = buildPodCommand(withUid(pod), {
        node: 'a',
        disk: `${root}/disk`,
        podDir: `${root}/pod`,
      })
      expect(JSON.parse(environment['TRIBUTARY_DATASET'] ?? '')).toMatchObject({
        path: `${root}/disk/srv/digits/samples.csv`,
      })
    },
  )

  it('binds an edge controller to 127.0.0.1', () => {
    const round = aCampaign({ hierarchy: { type: 'Zones', zones: { nodeLabel: 'zone' } } })
    const wanted = { name: 'digits-c', node: 'a', zone: 'north', epoch: 1 }
    const command = buildPodCommand(withUid(buildEdgeControllerPod(round, wanted, SETTINGS)), PLACE)
    expect(command.arguments).toEqual([
      'aggregate',
      '--host=127.0.0.1',
      '--token-file=/run/a/pods/1/token/token',
      '--state-folder=/run/a/disk/campaigns/.controllers/north/uid-round',
    ])
    expect(command.environment).toMatchObject({ TRIBUTARY_NODE_ADDRESS: '127.0.0.1' })
  })
})

it('gives an edge controller a free port instead of its fixed one', () => {
  const env = [{ name: 'TRIBUTARY_PORT', value: '8443' }]
  const pod = { spec: { containers: [{ args: ['aggregate'], env }] }, metadata: {} }
  const { environment } = buildPodCommand(pod as never, { node: 'a', disk: '/disk', podDir: '/pod' })
  expect(environment).toEqual({ TRIBUTARY_PORT: '0' })
})
