// The values under `hub`.
import { z } from 'zod'
import { HOST_PATH } from '#crds/common/kubernetes.ts'
import { DEFAULT_ORPHAN_GRACE_SECONDS, MAX_ORPHAN_GRACE_SECONDS } from '#hub/settings.ts'
import { AllowedSources, Publish, RoundExport, SourceSecrets } from './network-values.ts'
import { Annotations, cloud, pod } from './pod-values.ts'

const HubService = z
  .strictObject({
    type: z
      .enum(['NodePort', 'LoadBalancer', 'ClusterIP'])
      .default('NodePort')
      .describe('Service type. With ClusterIP, you must expose the hub to edge nodes yourself.'),
    nodePort: z
      .int()
      .min(1)
      .max(65535)
      .default(30843)
      .describe("Node port for type NodePort. Must be within the cluster's NodePort range."),
    annotations: Annotations.default({}).describe(
      'Annotations of the Service, for example for a load balancer.',
    ),
  })
  .prefault({})
  .describe('The Service tributary-hub, port 8443.')

const Persistence = z
  .strictObject({
    type: z
      .enum(['PersistentVolumeClaim', 'HostPath', 'EmptyDir'])
      .default('PersistentVolumeClaim')
      .describe(
        'Storage for accepted updates, merged models and published versions. EmptyDir is lost with the pod; use it only for trials. With HostPath, pin the hub to one node with hub.nodeSelector.',
      ),
    size: z
      .string()
      .regex(/^[1-9][0-9]*(Mi|Gi|Ti)$/)
      .default('10Gi')
      .describe('Size of the PersistentVolumeClaim, or size limit of the EmptyDir.'),
    storageClassName: z
      .string()
      .default('')
      .describe("Storage class of the PersistentVolumeClaim. Empty: the cluster's default."),
    hostPath: z
      .string()
      .regex(HOST_PATH)
      .default('/var/lib/tributary-hub')
      .describe('Directory for type HostPath. Must exist on the node and belong to user 65532.'),
    keep: z
      .boolean()
      .default(true)
      .describe(
        'If true, the PersistentVolumeClaim, the keys and the certificates are kept when the chart is uninstalled. It applies to the keys and certificates with every type.',
      ),
  })
  .prefault({})
  .describe("The hub's volume.")

export const Hub = z
  .strictObject({
    address: z
      .string()
      .max(300)
      .default('')
      .describe(
        'The host:port at which edge nodes reach the Service tributary-hub, such as 203.0.113.10:30843. Empty: the address that the installation already uses, or else the node port on the only node that is not an edge node. On a cluster of one node, that node counts.',
      ),
    tlsSecret: z
      .string()
      .max(253)
      .regex(/^([a-z0-9][-.a-z0-9]*)?$/)
      .default('')
      .meta({ not: { const: 'tributary-hub-tls' } })
      .describe(
        "Secret in which a dedicated issuer, such as cert-manager, renews the hub's certificate: tls.crt for the DNS name tributary-hub, tls.key and ca.crt. The operator copies it to tributary-hub-tls, so choose another name. Empty: the operator creates a certificate.",
      ),
    service: HubService,
    persistence: Persistence,
    allowedSources: AllowedSources,
    sourceSecrets: SourceSecrets,
    publish: Publish,
    roundExport: RoundExport,
    orphanGraceSeconds: z
      .int()
      .min(0)
      .max(MAX_ORPHAN_GRACE_SECONDS)
      .default(DEFAULT_ORPHAN_GRACE_SECONDS)
      .describe(
        'How long nodes keep serving a model whose EdgeModel disappeared without the hub seeing a deletion, such as after a restore. Its versions stay on the hub.',
      ),
    ...pod({
      ...cloud,
      resources: { requests: { cpu: '100m', memory: '256Mi' }, limits: { memory: '3Gi' } },
    }),
  })
  .prefault({})
  .describe('The hub, which receives and merges updates, and stores and distributes model versions.')
