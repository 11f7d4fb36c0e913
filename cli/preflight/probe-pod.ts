// Turns a campaign's training pod into a probe. Image, user, mounts, network, tolerations and pull secrets stay. Pure.
import { COMPONENTS, LABELS, PROBE_LABEL, TRAINER_CONTAINER } from '#crds/common/names.ts'
import { getPodName } from '#operator/federated-round/participants/participants.ts'
import { DATA_VOLUME } from '#operator/federated-round/training-pod/profile-config.ts'
import * as training from '#operator/federated-round/training-pod/training-pod.ts'
import type { Pod, PodSpec } from '#operator/kube/resources.ts'
import type { Subject } from './types.ts'

/** Stands for the campaign's UID, so all probes share one empty directory on a node. */
const uid = 'preflight'

export function buildProbePod(subject: Subject, settings: training.PodSettings, run: string): Pod {
  const { campaign, request, isRunning, isEvaluator, timeout } = subject
  const node = subject.node.metadata.name
  const name = getPodName({ name: `preflight-${campaign.name}`, uid: run }, node)
  // A container trainer's data set names no labels.
  const dataset = { ...subject.dataset, ...(request.depth === 'Access' && { unlabeled: true as const }) }
  const pod = training.buildTrainingPod(
    { ...campaign, uid },
    { name, node, dataset, ...(isEvaluator && { isEvaluator }) },
    settings,
  ) as Pod
  // Without the campaign's priority, a probe preempts no pod.
  const { initContainers: inits = [], containers, priorityClassName: _, ...spec } = pod.spec as PodSpec
  // The user's trainer never runs. The probe gets its mount instead.
  const trainer = inits.find((each) => each.name === TRAINER_CONTAINER)
  const dataMount = trainer?.volumeMounts?.filter((each) => each.name === DATA_VOLUME) ?? []
  // The pods of a running campaign hold what it requests.
  const { memory = '0' } = campaign.spec.template.resources.limits ?? {}
  const shared = isRunning && { resources: { requests: { memory: '0' }, limits: { memory } } }
  // With --folder, the directories of other campaigns are left alone.
  const folder = `--folder=${training.CAMPAIGNS_DIR}/${uid}`
  const initContainers = inits
    .filter((each) => each !== trainer)
    .map((each) => ({ ...each, ...shared, args: [...(each.args ?? []), folder] }))
  const probes = containers.map(({ env = [], volumeMounts = [], ...container }) => ({
    ...container,
    ...shared,
    args: ['preflight'],
    env: [...env, { name: 'TRIBUTARY_PREFLIGHT', value: JSON.stringify(request) }],
    volumeMounts: [...volumeMounts, ...dataMount],
  }))
  // Network policies select by component. The operator must not take the pod for one of its own.
  const labels = { [LABELS.component]: COMPONENTS.training, [PROBE_LABEL]: run }
  const once = { restartPolicy: 'Never', activeDeadlineSeconds: timeout } as const
  const metadata = { ...pod.metadata, labels, ownerReferences: [] }
  return { ...pod, metadata, spec: { ...spec, ...once, initContainers, containers: probes } }
}
