// What the chart says of the pods that listen to sensors: its values `collector`, which the operator gets as they are.
import { z } from 'zod'
import { HOST_PATH, ResourceRequirements, Toleration } from '#crds/kubernetes.ts'
import { READINGS_FOLDER } from '#crds/readings.ts'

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
      .default(READINGS_FOLDER)
      .describe(
        'Folder on edge nodes that holds a folder of readings for each DeviceProfile. Made when absent, kept when sensors or the chart go.',
      ),
    hostNetwork: z
      .boolean()
      .default(true)
      .describe(
        "True: collectors use the node's network, so that 127.0.0.1 is a broker of the node itself. False: that of pods.",
      ),
    resources: ResourceRequirements.default({
      requests: { cpu: '20m', memory: '128Mi' },
      limits: { memory: '384Mi' },
    }).describe('Resources of the container.'),
    tolerations: z
      .array(Toleration)
      .default([{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }])
      .describe('Taints that they tolerate.'),
    priorityClassName: PriorityClassName,
    imagePullSecrets: z
      .array(z.strictObject({ name: z.string().min(1).describe('Name of the Secret.') }))
      .default([])
      .describe('Secrets to pull the image with, in the namespace of each DeviceProfile with sensors.'),
  })
  .prefault({})
  .describe(
    'The collectors, which the operator makes for each DeviceProfile with sensors, in its namespace: one on every node that it selects.',
  )
export type CollectorSettings = z.output<typeof CollectorSettings>
