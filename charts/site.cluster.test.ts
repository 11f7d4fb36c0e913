import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { ADDRESS, find, helm, type Rendered } from './testing/helm.ts'

const CHART = fileURLToPath(new URL('tributary-site', import.meta.url))

it.each([
  [{ repository: 'tributary/edge-agent', tag: '0.5.0' }, 'tributary.invalid/edge-agent:0.5.0'],
  [{ tag: '0.4.0' }, 'tributary/edge-agent:0.4.0'],
])("names a site's objects after the release, and its image from %j", async (image, expected) => {
  const values = { hub: ADDRESS, trust: `sha256:${'a'.repeat(64)}`, image }
  const output = await helm(['template', 'clinic', CHART], values)
  const objects = parseAllDocuments(output).map((document) => document.toJS() as Rendered)
  const pod = find(objects, 'Deployment', 'clinic').spec?.template.spec
  expect(pod?.containers[0]?.image).toBe(expected)
  expect(pod?.volumes).toContainEqual({ name: 'policy', configMap: { name: 'clinic' } })
  expect(find(objects, 'ConfigMap', 'clinic')['data']).toHaveProperty(['policy.yaml'])
})
