import { expect, it } from 'vitest'
import { formatClusterCommands, formatMissingData } from './notes.ts'

it.each([
  [['/srv/x/d.csv'], 'job/data/b/d.csv'],
  [['/x/d.csv', '/y/d.csv'], 'job/data/b/x/d.csv, job/data/b/y/d.csv'],
])('names the local files for %j', (paths, files) => {
  expect(formatMissingData('job', 'b', paths)).toBe(`b has no file for ${paths.join(', ')}; create ${files}`)
})

it('quotes a folder with spaces in the commands for a cluster', () => {
  const text = formatClusterCommands({
    path: 'my job',
    manifests: 'my job/manifests',
    downloads: new Map(),
    profiles: [],
    models: [
      { metadata: { namespace: 'default' }, spec: { source: { storageUri: 'configmap://m/m.onnx' } } },
    ],
    rounds: [{ spec: { trainer: { type: 'Container', container: {} } } }],
  } as never)
  expect(text).toContain("tributary check 'my job' ")
  expect(text).toContain(
    "configmap m '--from-file=m.onnx=my job/m.onnx'\n  kubectl apply -f 'my job/manifests'",
  )
})

it('creates a shared ConfigMap once, and applies no Node', () => {
  const models = ['a', 'b', 'a'].map((key) => ({
    metadata: { namespace: 'default' },
    spec: { source: { storageUri: `configmap://m/${key}` } },
  }))
  const folder = {
    path: 'j',
    manifests: 'j',
    downloads: new Map(),
    models,
    rounds: [],
    profiles: [],
    hasNodeManifests: true,
  }
  expect(formatClusterCommands(folder as never)).toContain(
    '\n  kubectl create configmap m --from-file=a=j/a --from-file=b=j/b\n  remove the Node manifests\n  kubectl apply',
  )
})

it('does not advise to apply campaigns before their sensors have readings', () => {
  const folder = {
    path: 'j',
    manifests: 'j',
    models: [],
    rounds: [],
    profiles: [{ spec: { sensors: [{}] } }],
  }
  expect(formatClusterCommands(folder as never)).toContain('the campaigns only once the nodes have readings')
})
