// Adds a container trainer to a training pod. The trainer gets the data set, scratch directories and one directory that
// it shares with Tributary's container. It never gets the token or the campaign directory.
import { TRAINER_CONTAINER } from '#crds/common/names.ts'
import type { ContainerTrainer } from '#crds/federated-round/trainer.ts'
import type { Container, PodSpec } from '#operator/kube/resources.ts'
import { containerSecurity } from '#operator/pods/edge-pod.ts'
import { DATA_DIR, DATA_VOLUME, splitDatasetPath, type DatasetLocation } from './profile-config.ts'

export const TRAINER_VOLUME = 'trainer'
/** Where both containers mount the shared directory. */
export const TRAINER_DIR = '/trainer'
/** Outside /home, so that the mount hides nothing that an image has installed there. */
export const TRAINER_HOME = '/scratch'

const SHARED_MOUNT = { name: TRAINER_VOLUME, mountPath: TRAINER_DIR }
const SHARED_VARIABLE = { name: 'TRIBUTARY_TRAINER', value: TRAINER_DIR }

const SCRATCH = [
  { name: 'trainer-home', mountPath: TRAINER_HOME, emptyDir: {} },
  { name: 'trainer-tmp', mountPath: '/tmp', emptyDir: {} },
  // The runtime's own 64 MiB are too few for PyTorch's data loaders. This counts toward the trainer's memory limit.
  { name: 'trainer-shm', mountPath: '/dev/shm', emptyDir: { medium: 'Memory' } },
]

export function withTrainer(pod: PodSpec, trainer: ContainerTrainer, dataset: DatasetLocation): PodSpec {
  const { initContainers = [], containers, volumes = [], securityContext } = pod
  const { supplementalGroups } = trainer
  return {
    ...pod,
    securityContext: { ...securityContext, ...(supplementalGroups && { supplementalGroups }) },
    initContainers: [...initContainers, buildSidecar(trainer, dataset)],
    containers: containers.map(({ env = [], volumeMounts = [], ...container }) => ({
      ...container,
      env: [...env, SHARED_VARIABLE],
      volumeMounts: [...volumeMounts.filter(({ name }) => name !== DATA_VOLUME), SHARED_MOUNT],
    })),
    volumes: [
      ...volumes,
      { name: TRAINER_VOLUME, emptyDir: {} },
      ...SCRATCH.map(({ name, emptyDir }) => ({ name, emptyDir })),
    ],
  }
}

function buildSidecar(trainer: ContainerTrainer, dataset: DatasetLocation): Container {
  const { image, imagePullPolicy, command, resources } = trainer
  const { files } = dataset
  const dataPath = files === undefined ? `${DATA_DIR}/${splitDatasetPath(dataset).name}` : DATA_DIR
  return {
    name: TRAINER_CONTAINER,
    image,
    imagePullPolicy,
    restartPolicy: 'Always',
    ...(command && { command: command.map(escapeVariables) }),
    env: [
      SHARED_VARIABLE,
      { name: 'TRIBUTARY_DATA', value: dataPath },
      ...(files === undefined ? [] : [{ name: 'TRIBUTARY_DATA_FILES', value: files }]),
      { name: 'HOME', value: TRAINER_HOME },
      // Images rarely have a passwd entry for the pod's user, and PyTorch then fails in getpass.getuser().
      { name: 'USER', value: 'trainer' },
    ],
    resources,
    // FallbackToLogsOnError would copy the log, which may contain data set values, into the pod status.
    terminationMessagePolicy: 'File',
    securityContext: containerSecurity,
    volumeMounts: [
      SHARED_MOUNT,
      // readOnly alone leaves a disk that is mounted below the directory writable.
      { name: DATA_VOLUME, mountPath: dataPath, readOnly: true, recursiveReadOnly: 'IfPossible' },
      ...SCRATCH.map(({ name, mountPath }) => ({ name, mountPath })),
    ],
  }
}

/** The kubelet expands $(NAME) and reduces $$ to $. The command must run exactly as the chart allows it. */
const escapeVariables = (argument: string): string => argument.replaceAll('$', () => '$$')
