// Builds a node's agent pod, which replaces the chart's DaemonSets. One process fetches and serves models.
import { LABELS } from '#crds/common/names.ts'
import type { Pod } from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import { TOKEN_DIR } from '#operator/pods/edge-pod.ts'
import { pinToNode } from '#operator/federated-round/training-pod/training-pod.ts'

export interface AgentSettings {
  readonly namespace: string
  readonly serviceAccount: string
  readonly hubAddress: string
  readonly hubCertificateAuthority: string
  /** Public key (PEM) that verifies published models. */
  readonly signingPublicKey: string
}

export const MODELS_DIR = '/var/lib/tributary'

export interface AgentPlace {
  readonly node: string
  readonly port: number
  /** Stands in for /sys/class/power_supply, which would give every node this machine's battery. */
  readonly powerSupplyDir: string
}

export function buildAgentPod(
  { node, port, powerSupplyDir }: AgentPlace,
  settings: AgentSettings,
): Applied<Pod> {
  const { namespace, serviceAccount, hubAddress, hubCertificateAuthority, signingPublicKey } = settings
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `agent-${node}`,
      namespace,
      labels: { 'app.kubernetes.io/name': 'tributary', [LABELS.component]: 'agent' },
    },
    spec: {
      restartPolicy: 'Always',
      serviceAccountName: serviceAccount,
      terminationGracePeriodSeconds: 10,
      affinity: pinToNode(node),
      containers: [
        {
          name: 'agent',
          image: 'local',
          args: ['agent', '--host=127.0.0.1', `--port=${port}`],
          env: [
            { name: 'TRIBUTARY_HUB_ADDRESS', value: hubAddress },
            { name: 'TRIBUTARY_HUB_CA', value: hubCertificateAuthority },
            { name: 'TRIBUTARY_SIGNING_PUBLIC_KEY', value: signingPublicKey },
            { name: 'TRIBUTARY_POWER_SUPPLY_DIR', value: powerSupplyDir },
            { name: 'TRIBUTARY_POD_UID', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } },
          ],
          volumeMounts: [
            { name: 'token', mountPath: TOKEN_DIR },
            { name: 'models', mountPath: MODELS_DIR },
          ],
        },
      ],
      volumes: [
        { name: 'token', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } },
        { name: 'models', hostPath: { path: MODELS_DIR, type: 'DirectoryOrCreate' } },
      ],
    },
  }
}
