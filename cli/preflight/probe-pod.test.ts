import { expect, it } from 'vitest'
import { buildTrainingPod } from '#operator/federated-round/training-pod/training-pod.ts'
import { aCampaign } from '#operator/testing/builders.ts'
import { buildProbePod } from './probe-pod.ts'
import { aSubject, SETTINGS } from './testing/subject.ts'

it('differs from the training pod only in its command, its lifetime, its priority and its owner', () => {
  const template = {
    imagePullSecrets: [{ name: 'login' }],
    priorityClassName: 'high',
    runtimeClassName: 'gpu',
  }
  const subject = aSubject({ campaign: aCampaign({ template }, { uid: 'preflight' }) })
  const settings = { ...SETTINGS, proxy: 'http://proxy:3128' }
  const probe = buildProbePod(subject, settings, 'run')
  const { spec } = buildTrainingPod(
    subject.campaign,
    { name: 'x', node: 'pi', dataset: subject.dataset },
    settings,
  )
  const [init] = spec?.initContainers ?? []
  const [container] = spec?.containers ?? []
  const request = { name: 'TRIBUTARY_PREFLIGHT', value: '{"depth":"Samples","model":{}}' }
  expect(probe.spec).toEqual({
    ...spec,
    restartPolicy: 'Never',
    activeDeadlineSeconds: 300,
    priorityClassName: undefined,
    initContainers: [{ ...init, args: [...(init?.args ?? []), '--folder=/campaigns/preflight'] }],
    containers: [{ ...container, args: ['preflight'], env: [...(container?.env ?? []), request] }],
  })
  expect(probe.metadata.ownerReferences).toEqual([])
  expect(probe.metadata.labels).toEqual({
    'app.kubernetes.io/component': 'training',
    'tributary.dev/preflight': 'run',
  })
})

it("mounts a container trainer's file with its groups, and does not run its image", () => {
  const container = { image: 'registry.example/trainer:1', supplementalGroups: [44] }
  const campaign = aCampaign({ training: undefined, trainer: { type: 'Container', container } })
  const { spec } = buildProbePod(aSubject({ campaign, request: { depth: 'Access' } }), SETTINGS, 'run')
  expect(JSON.stringify(spec)).not.toContain(container.image)
  expect(spec?.securityContext?.supplementalGroups).toEqual([44])
  expect(spec?.containers[0]?.volumeMounts).toContainEqual(
    expect.objectContaining({ mountPath: '/data/rows.csv' }),
  )
})

it('requests nothing beside the pods of a running campaign', () => {
  const { spec } = buildProbePod(aSubject({ isRunning: true }), SETTINGS, 'run')
  const resources = { requests: { memory: '0' }, limits: { memory: '1Gi' } }
  expect(spec).toMatchObject({ initContainers: [{ resources }], containers: [{ resources }] })
})
