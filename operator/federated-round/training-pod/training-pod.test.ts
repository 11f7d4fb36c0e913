// Tests the training pod manifest: offline tolerations, volumes, security context and environment.
import { describe, expect, it } from 'vitest'
import type { Pod } from '#operator/kube/resources.ts'
import { aNode, aProfile, aCampaign, anObservation } from '#operator/testing/builders.ts'
import { toTrainingPodView, trimPod } from '#operator/runtime/views.ts'
import { decide } from '../decide.ts'
import type { TrainingPod } from '../types.ts'
import { findCandidates } from '../participants/participants.ts'
import { buildTrainingPod } from './training-pod.ts'
import { actualConfigKey, desiredConfigKey } from './profile-config.ts'

const SETTINGS = {
  image: 'edge-agent:1',
  imagePullPolicy: 'Never' as const,
  hubAddress: '192.0.2.1:30843',
  hubCertificateAuthority: 'PEM',
  campaignsFolder: '/var/lib/tributary-campaigns',
}
const POD: TrainingPod = {
  name: 'digits-1',
  node: 'a',
  dataset: { hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] },
}

function buildPodSpec(spec: object = {}, changes: Partial<TrainingPod> = {}) {
  const { spec: pod } = buildTrainingPod(aCampaign(spec), { ...POD, ...changes }, SETTINGS)
  if (!pod) throw new Error('unreachable: a pod has a spec')
  return pod
}

function getEnv(changes: Partial<TrainingPod>): Record<string, string | undefined> {
  const [container] = buildPodSpec({}, changes).containers ?? []
  const entries = (container?.env ?? []).map(({ name = '', value }) => [name, value] as const)
  return Object.fromEntries(entries)
}

it('tells only the pods of a retraining to split in blocks', () => {
  const isTold = (changes: { retrains?: true }) =>
    buildTrainingPod(aCampaign({}, changes), POD, SETTINGS).spec?.containers?.[0]?.env?.some(
      ({ name }) => name === 'TRIBUTARY_RETRAINS',
    )
  expect([isTold({ retrains: true }), isTold({})]).toEqual([true, false])
})

it('gives the campaigns of one model and data set one record of trained samples', () => {
  const locate = (uid: string, modelUid: string, spec: object = {}) =>
    buildTrainingPod(aCampaign(spec, { uid }), { ...POD, modelUid }, SETTINGS).spec?.volumes?.find(
      ({ name }) => name === 'history',
    )?.hostPath?.path
  expect(locate('one', 'model')).toMatch(/^\/var\/lib\/tributary-campaigns\/\.history\/[0-9a-f]{64}$/)
  expect(locate('other', 'model')).toBe(locate('one', 'model'))
  expect([locate('one', 'other'), locate('one', 'model', { dataset: 'other' })]).not.toContain(
    locate('one', 'model'),
  )
})

it('sets HTTPS_PROXY only if a proxy is configured', () => {
  const getProxyEnv = (proxy?: string) => {
    const { spec } = buildTrainingPod(aCampaign(), POD, { ...SETTINGS, proxy })
    return spec?.containers?.[0]?.env?.filter(({ name }) => name === 'HTTPS_PROXY')
  }
  expect(getProxyEnv('http://site:3128')).toEqual([{ name: 'HTTPS_PROXY', value: 'http://site:3128' }])
  expect([getProxyEnv(''), getProxyEnv()]).toEqual([[], []])
})

describe('training pod on an unreachable node', () => {
  it.each([
    { spec: {}, seconds: 86_400 },
    { spec: { maxOfflineSeconds: 600 }, seconds: 600 },
  ])('is evicted after $seconds s', ({ spec, seconds }) => {
    const kept = (buildPodSpec(spec).tolerations ?? []).filter(({ effect }) => effect === 'NoExecute')
    expect(kept).toEqual(
      ['node.kubernetes.io/unreachable', 'node.kubernetes.io/not-ready'].map((key) => ({
        key,
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: seconds,
      })),
    )
  })

  it.each([
    { name: 'at least a week', maxOfflineSeconds: 60, want: 604_800 },
    { name: 'a day longer than maxOfflineSeconds', maxOfflineSeconds: 604_800, want: 691_200 },
  ])('has a token that is valid for $name', ({ maxOfflineSeconds, want }) => {
    const token = buildPodSpec({ maxOfflineSeconds }).volumes?.find(({ name }) => name === 'token')
    expect(token?.projected?.sources?.[0]?.serviceAccountToken?.expirationSeconds).toBe(want)
    // The kubelet renews a token after 80% of its lifetime or after a day, whichever comes first.
    expect(Math.max(want / 5, want - 86_400)).toBeGreaterThanOrEqual(maxOfflineSeconds)
  })
})

describe('training pod storage', () => {
  const { volumes, initContainers, containers, securityContext } = buildPodSpec()

  it('keeps log output out of the pod status', () => {
    // FallbackToLogsOnError would copy the log into the pod status when a container fails.
    expect(
      buildPodSpec().containers?.map(({ terminationMessagePolicy }) => terminationMessagePolicy),
    ).toEqual(['File'])
  })

  it('mounts a campaign directory on the host that outlives the pod', () => {
    const folders = (volumes ?? []).filter(({ name }) => name === 'campaigns' || name === 'work')
    expect(folders).toEqual([
      { name: 'campaigns', hostPath: { path: '/var/lib/tributary-campaigns', type: 'DirectoryOrCreate' } },
      {
        name: 'work',
        hostPath: { path: '/var/lib/tributary-campaigns/uid-round', type: 'DirectoryOrCreate' },
      },
    ])
  })

  it('prepares the campaign directory in an init container that runs as root and mounts nothing else', () => {
    const [preparation] = initContainers ?? []
    expect(preparation?.args).toEqual(['prepare-folder', '--owner=65532'])
    expect(preparation?.volumeMounts).toEqual([{ name: 'campaigns', mountPath: '/campaigns' }])
    expect(preparation?.securityContext).toMatchObject({
      runAsUser: 0,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'], add: ['CHOWN', 'DAC_OVERRIDE'] },
    })
  })

  it('passes the UIDs of deleted campaigns to the init container for cleanup', () => {
    const settings = { ...SETTINGS, deletedCampaigns: ['uid-1', 'uid-2'] }
    const [preparation] = buildTrainingPod(aCampaign(), POD, settings).spec?.initContainers ?? []
    expect(preparation?.env).toContainEqual({ name: 'TRIBUTARY_DELETED_CAMPAIGNS', value: 'uid-1,uid-2' })
    expect(initContainers?.[0]?.env?.map(({ name }) => name)).toEqual(['TRIBUTARY_CAMPAIGN'])
  })

  it("runs training as non-root, without access to other campaigns' directories", () => {
    const [training] = containers ?? []
    expect((training?.volumeMounts ?? []).map(({ name }) => name)).toEqual(['token', 'data', 'work'])
    expect(securityContext).toMatchObject({ runAsNonRoot: true, runAsUser: 65_532 })
    expect(training?.securityContext).toEqual({
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    })
  })
})

describe('training pod priority', () => {
  it.each([{ priorityClassName: 'batch' }, {}])(
    'takes priorityClassName from the template: %j',
    (template) => {
      expect(buildPodSpec({ template }).priorityClassName).toBe(template.priorityClassName)
    },
  )
})

describe('training pod runtime', () => {
  it.each([{ runtimeClassName: 'nvidia' }, {}])(
    'takes runtimeClassName from the template: %j',
    (template) => {
      expect(buildPodSpec({ template }).runtimeClassName).toBe(template.runtimeClassName)
    },
  )
})

describe('training pod environment', () => {
  it.each([{}, { bytesPerSecond: 250_000 }])(
    'yields a config key that changes with the profile: %j',
    (rate) => {
      const actualKey = actualConfigKey(
        trimPod(buildTrainingPod(aCampaign(), { ...POD, ...rate }, SETTINGS) as Pod),
      )
      expect(actualKey).toBe(desiredConfigKey({ ...POD, ...rate }))
      const { dataset } = POD
      const others = [
        { ...POD, ...rate, bytesPerSecond: 1024 },
        { ...rate, dataset: { ...dataset, labelColumns: ['other'] } },
        { ...rate, dataset: { ...dataset, hostPath: '/srv/other/samples.csv' } },
      ]
      for (const other of others) expect(desiredConfigKey(other)).not.toBe(actualKey)
    },
  )

  it('keeps its config key and image if a service mesh puts its proxy first', () => {
    const pod = buildTrainingPod(aCampaign(), POD, SETTINGS) as Pod
    pod.spec?.containers.unshift({ name: 'proxy', image: 'proxy:1', env: [{ name: 'MESH', value: '1' }] })
    const expected = { configKey: desiredConfigKey(POD), image: SETTINGS.image }
    expect(toTrainingPodView(trimPod(pod))).toMatchObject(expected)
  })

  it('includes the data set path', () => {
    // The text must match exactly: any difference would replace the pods that an older operator created.
    expect(getEnv({})['TRIBUTARY_DATASET']).toBe('{"labelColumns":["label"],"path":"/data/samples.csv"}')
  })

  it('includes the file pattern, and mounts only the data set directory', () => {
    const dataset = { ...POD.dataset, hostPath: '/srv/digits', files: 'day-*.csv' }
    expect(JSON.parse(getEnv({ dataset })['TRIBUTARY_DATASET'] ?? '')).toEqual({
      labelColumns: ['label'],
      path: '/data/day-*.csv',
    })
    const volume = buildPodSpec({}, { dataset }).volumes?.find(({ name }) => name === 'data')
    expect(volume?.hostPath?.path).toBe('/srv/digits')
  })

  it('includes the columns that the model declares', () => {
    const [candidate] = findCandidates(aCampaign(), [aProfile()], [aNode('a')], {
      featureColumns: ['speed', 'density'],
      labelClasses: ['free', 'jammed'],
    })
    const { dataset } = candidate!
    expect(JSON.parse(getEnv({ dataset })['TRIBUTARY_DATASET'] ?? '')).toMatchObject({
      labelColumns: ['label'],
      featureColumns: ['speed', 'density'],
      labelClasses: ['free', 'jammed'],
    })
  })

  it('includes the bandwidth limit only if one is set', () => {
    expect(getEnv({ bytesPerSecond: 125_000 })['TRIBUTARY_BYTES_PER_SECOND']).toBe('125000')
    expect(getEnv({})).not.toHaveProperty('TRIBUTARY_BYTES_PER_SECOND')
  })
})

describe('transfer.linkFraction', () => {
  const profile = (name: string, link: object = {}) =>
    aProfile({ name, spec: { ...aProfile().spec, ...link } })
  const limited = (linkFraction: number, profiles = ['gateway']) =>
    aCampaign({ transfer: { linkFraction }, participants: { profiles } })

  it.each([
    { bandwidth: '1250k', linkFraction: 0.2, want: 250_000 },
    { bandwidth: '1Ki', linkFraction: 0.5, want: 1024 },
    { bandwidth: 10_000, linkFraction: 1, want: 10_000 },
  ])(
    'computes the bandwidth limit (bandwidth: $bandwidth, linkFraction: $linkFraction, bytes per second: $want)',
    ({ bandwidth, linkFraction, want }) => {
      const profiles = [profile('gateway', { link: { bandwidth } })]
      const [candidate] = findCandidates(limited(linkFraction), profiles, [aNode('a')])
      expect(candidate?.bytesPerSecond).toBe(want)
    },
  )

  it('sets no bandwidth limit without linkFraction', () => {
    const [candidate] = findCandidates(
      aCampaign(),
      [profile('gateway', { link: { bandwidth: '1Mi' } })],
      [aNode('a')],
    )
    expect(candidate).not.toHaveProperty('bytesPerSecond')
  })

  it('makes the campaign wait with LinkUnknown if the profile declares no bandwidth', () => {
    const decision = decide(anObservation({ campaign: limited(0.2) }))
    expect(decision.actions).toEqual([])
    expect(decision.status?.conditions).toContainEqual(
      expect.objectContaining({
        type: 'ParticipantsAvailable',
        reason: 'LinkUnknown',
        message: expect.stringContaining(
          'transfer.linkFraction needs link.bandwidth of DeviceProfile gateway',
        ) as string,
      }),
    )
  })
})
