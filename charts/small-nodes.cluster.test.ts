// Renders the values for nodes with 1 GB. e2e/faults/small-node runs them on such a node.
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { captureRejection } from '#crds/testing/cluster.ts'
import { ADDRESS, CHART, find, getPodSpec, helm, renderChart } from './testing/helm.ts'

const hub = { address: ADDRESS }

it('limits serving and training to 576 MiB, and gives serving a priority that preempts nothing', async () => {
  const objects = await renderChart({ hub }, [`--values=${join(CHART, 'values-1gb.yaml')}`])
  const reserving = (memory: string) => ({
    priorityClassName: 'tributary-serving',
    containers: [{ resources: { requests: { memory }, limits: { memory } } }],
  })
  expect(getPodSpec(objects, 'agent')).toMatchObject(reserving('224Mi'))
  expect(getPodSpec(objects, 'agent-fetcher')).toMatchObject(reserving('96Mi'))
  expect(find(objects, 'CustomResourceDefinition', 'federatedrounds.tributary.dev')).toHaveProperty(
    'spec.versions.0.schema.openAPIV3Schema.properties.spec.properties.template.properties.resources.default',
    { requests: { cpu: '250m', memory: '256Mi' }, limits: { memory: '256Mi' } },
  )
  expect(find(objects, 'PriorityClass', 'tributary-serving')).toMatchObject({ preemptionPolicy: 'Never' })
})

it.each([
  { limit: '255Mi', install: true, says: 'training.defaultMemoryLimit is 255Mi: it must be at least 256Mi' },
  { limit: '2Gi', install: false, says: 'training.defaultMemoryLimit is 2Gi, but crds.install is false' },
])('rejects a training limit that cannot apply: $says', async ({ limit, install, says }) => {
  const values = { hub, crds: { install }, training: { defaultMemoryLimit: limit } }
  expect(await captureRejection(helm(['template', CHART], values))).toContain(says)
})
