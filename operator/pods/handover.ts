// Gives a training pod the directory in which it hands personal parameters over to the node's agent. The path names the
// campaign's own namespace, model and UID, so that a pod cannot reach the parameters of any other campaign.
import { servesPersonalized } from '#crds/federated-round/personalization.ts'
import type { Container, PodSpec } from '#operator/kube/resources.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'

export const HANDOVER_DIR = '/handover'
const VOLUME = 'handover'
const DEFAULT_AGENT_FOLDER = '/var/lib/tributary'

export interface HandoverTarget {
  /** The UID that the model's versions are signed for. */
  readonly modelUid: string | undefined
  readonly agentFolder: string | undefined
}

/** Returns the pod unchanged unless the campaign opts in. */
export function withHandover(
  pod: PodSpec,
  { spec, namespace, uid }: FederatedRound,
  { modelUid, agentFolder = DEFAULT_AGENT_FOLDER }: HandoverTarget,
): PodSpec {
  if (!servesPersonalized(spec) || !spec.modelRef || modelUid === undefined) return pod
  const { initContainers = [], containers, volumes = [] } = pod
  const path = `${agentFolder}/personal/${namespace}/${spec.modelRef.name}/${uid}`
  const env = [
    { name: 'TRIBUTARY_HANDOVER_MODEL', value: modelUid },
    { name: 'TRIBUTARY_HANDOVER_EVERY_ROUND', value: String(spec.publish === 'EveryRound') },
  ]
  return {
    ...pod,
    initContainers: initContainers.map((each) => ({
      ...withMount(each),
      args: [...(each.args ?? []), `--handover-folder=${HANDOVER_DIR}`],
    })),
    containers: containers.map((each) => ({ ...withMount(each), env: [...(each.env ?? []), ...env] })),
    volumes: [...volumes, { name: VOLUME, hostPath: { path, type: 'DirectoryOrCreate' } }],
  }
}

function withMount(container: Container): Container {
  const { volumeMounts = [] } = container
  return { ...container, volumeMounts: [...volumeMounts, { name: VOLUME, mountPath: HANDOVER_DIR }] }
}
