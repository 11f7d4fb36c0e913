import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { ADDRESS, find, helm, type Rendered } from './testing/helm.ts'

const CHART = fileURLToPath(new URL('tributary-site', import.meta.url))

async function render(values: object): Promise<Rendered[]> {
  const required = { hub: ADDRESS, trust: `sha256:${'a'.repeat(64)}` }
  const output = await helm(['template', 'clinic', CHART], { ...required, ...values })
  return parseAllDocuments(output).map((document) => document.toJS() as Rendered)
}

/** Returns the container's arguments, and the source of each read-only mount by its path. */
function readPod(objects: Rendered[]): { args: string[] | undefined; mounts: object } {
  const pod = find(objects, 'Deployment', 'clinic').spec?.template.spec
  const { volumeMounts } = (pod?.containers[0] ?? {}) as {
    volumeMounts: { name: string; mountPath: string; readOnly?: boolean }[]
  }
  const sources = new Map(pod?.volumes.map(({ name, ...source }) => [name, source]))
  const mounts = volumeMounts
    .filter(({ readOnly }) => readOnly)
    .map(({ name, mountPath }) => [mountPath, sources.get(name)] as const)
  expect(pod?.volumes).toHaveLength(volumeMounts.length)
  return { args: pod?.containers[0]?.args, mounts: Object.fromEntries(mounts) }
}

it.each([
  [{ repository: 'tributary/edge-agent', tag: '0.5.0' }, 'tributary.invalid/edge-agent:0.5.0'],
  [{ tag: '0.4.0' }, 'tributary/edge-agent:0.4.0'],
])("names a site's objects after the release, and its image from %j", async (image, expected) => {
  const objects = await render({ image })
  const pod = find(objects, 'Deployment', 'clinic').spec?.template.spec
  expect(pod?.containers[0]?.image).toBe(expected)
  expect(pod?.volumes).toContainEqual({ name: 'policy', configMap: { name: 'clinic' } })
  expect(find(objects, 'ConfigMap', 'clinic')['data']).toHaveProperty(['policy.yaml'])
})

it('passes a profile unchanged, and mounts each of its Secrets once', async () => {
  const profile = `# The owner's comment, with {{ braces }}.
kind: DeviceProfile
spec:
  sensors:
    - { name: pumps, mqtt: { secretRef: { name: broker } } }
    - { name: fans, mqtt: { topic: 'fans/{device}' } }
  actuators:
    - { name: valves, mqtt: { secretRef: { name: broker } } }
    - { name: drives, opcua: { secretRef: { name: plc.hall } } }
`
  const objects = await render({ profile })
  const { args, mounts } = readPod(objects)
  expect(find(objects, 'ConfigMap', 'clinic')['data']).toHaveProperty(['profile.yaml'], profile)
  expect(args).toEqual(
    expect.arrayContaining(['--profile=/policy/profile.yaml', '--secrets-folder=/secrets']),
  )
  expect(mounts).toEqual({
    '/policy': { configMap: { name: 'clinic' } },
    '/secrets/broker': { secret: { secretName: 'broker', optional: true } },
    '/secrets/plc.hall': { secret: { secretName: 'plc.hall', optional: true } },
  })
})

it('mounts a host directory once and read-only, beside a claim', async () => {
  const datasets = {
    orders: { hostPath: '/srv/logs', path: 'orders.csv' },
    repairs: { hostPath: '/srv/logs/' },
    scans: { claim: 'scans' },
  }
  const { args, mounts } = readPod(await render({ datasets }))
  expect(args?.filter((each) => /^--(dataset|profile)/.test(each))).toEqual([
    '--dataset=orders=/host/srv/logs/orders.csv',
    '--dataset=repairs=/host/srv/logs/',
    '--dataset=scans=/data/scans/',
  ])
  expect(mounts).toEqual({
    '/policy': { configMap: { name: 'clinic' } },
    '/data/scans': { persistentVolumeClaim: { claimName: 'scans', readOnly: true } },
    '/host/srv/logs': { hostPath: { path: '/srv/logs', type: 'Directory' } },
  })
})

it.each([
  [{ datasets: { orders: { path: 'orders.csv' } } }, 'datasets.orders: set either claim or hostPath'],
  [
    { datasets: { orders: { claim: 'logs', hostPath: '/srv' } } },
    'datasets.orders: set either claim or hostPath',
  ],
  [{ profile: '# a\n---\nkind: DeviceProfile\n---\nkind: Secret' }, 'the file has several objects'],
  [{ profile: '# a\n---\nkind: EdgeModel' }, 'profile: its kind is not DeviceProfile; pass the file'],
  [
    { profile: 'profile.yaml' },
    /profile: error .+; pass the file of a DeviceProfile with --set-file profile=FILE/,
  ],
])('rejects the values %j', async (values, message) => {
  await expect(render(values)).rejects.toThrow(message)
})
