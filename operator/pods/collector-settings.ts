// Schema of the chart's `collector` values, which are passed to the operator unchanged.
import * as z from 'zod'
import { HOST_PATH, ResourceRequirements, Toleration } from '#crds/common/kubernetes.ts'
import { READINGS_DIR } from '#crds/device-profile/readings.ts'

export const PriorityClassName = z
  .string()
  .max(253)
  .regex(/^$|^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/)
  .default('')
  .describe("PriorityClass of the pods. Empty: the cluster's default.")

export const CollectorSettings = z
  .strictObject({
    storePath: z
      .string()
      .regex(HOST_PATH)
      .default(READINGS_DIR)
      .describe(
        'Directory on edge nodes with one subdirectory of readings per DeviceProfile. Created if missing; kept when sensors are removed or the chart is uninstalled.',
      ),
    hostNetwork: z
      .boolean()
      .default(true)
      .describe(
        'If true, collectors use the host network, so 127.0.0.1 reaches a broker on the node. If false, they use the pod network.',
      ),
    resources: ResourceRequirements.default({
      requests: { cpu: '20m', memory: '128Mi' },
      limits: { memory: '384Mi' },
    }).describe('Resources of the container.'),
    tolerations: z
      .array(Toleration)
      .default([{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }])
      .describe('Tolerations of the pods.'),
    priorityClassName: PriorityClassName,
    imagePullSecrets: z
      .array(z.strictObject({ name: z.string().min(1).describe('Name of the Secret.') }))
      .default([])
      .describe('Image pull Secrets. They must exist in the namespace of each DeviceProfile with sensors.'),
  })
  .prefault({})
  .describe(
    'Collector pods. For each DeviceProfile with sensors, the operator runs one on every selected node, in the namespace of the DeviceProfile.',
  )
export type CollectorSettings = z.output<typeof CollectorSettings>
