import { expect, it } from 'vitest'

import { publish } from '../../testing/published-models.ts'
import { Catalog } from './catalog.ts'
import type { ModelThread } from '../runtime/model-thread.ts'

function parseModelName(path: string) {
  const [namespace = '', name = ''] = path.split('/')
  return { namespace, name }
}

it.each([
  { loaded: ['other/city.traffic'], path: 'city.traffic', want: 'missing: no model city.traffic' },
  { loaded: ['other/city.traffic'], path: 'other.city.traffic', want: 'other/city.traffic' },
  { loaded: ['other/city.traffic', 'city/traffic'], path: 'city.traffic', want: 'city/traffic' },
  { loaded: ['city/city.traffic'], path: 'city.traffic', want: 'city/city.traffic' },
  { loaded: ['city/traffic'], path: 'traffic', want: 'city/traffic' },
  { loaded: ['port/traffic', 'city/traffic'], path: 'traffic', want: 'one of city.traffic, port.traffic' },
  {
    loaded: ['port/traffic'],
    expected: ['city/traffic'],
    path: 'traffic',
    want: 'one of city.traffic, port.traffic',
  },
  { loaded: ['port/traffic'], expected: ['city/traffic'], path: 'city.traffic', want: 'loading: ' },
])(
  'resolves $path to "$want" (loaded: $loaded, pending: $expected)',
  ({ loaded, expected = [], path, want }) => {
    const catalog = new Catalog()
    catalog.expect([...loaded, ...expected].map(parseModelName))
    for (const model of loaded)
      catalog.activate({
        manifest: publish(parseModelName(model)).manifest,
        manifestDigest: '',
        thread: {} as unknown as ModelThread,
      })
    const lookup = catalog.find(path)
    const found =
      lookup.kind === 'found' && `${lookup.serving.manifest.namespace}/${lookup.serving.manifest.name}`
    expect(lookup.kind === 'found' ? found : `${lookup.kind}: ${lookup.message}`).toContain(want)
  },
)

it('resolves a name again when the models change', () => {
  const catalog = new Catalog()
  const city = parseModelName('city/traffic')
  const port = parseModelName('port/traffic')
  const activate = (model: typeof city) =>
    catalog.activate({
      manifest: publish(model).manifest,
      manifestDigest: '',
      thread: {} as unknown as ModelThread,
    })
  const changes = [
    () => activate(city),
    () => activate(port),
    () => catalog.remove(port),
    () => catalog.expect([city, port]),
  ]
  const kinds = changes.map((change) => {
    change()
    return catalog.find('traffic').kind
  })
  expect(kinds).toEqual(['found', 'missing', 'found', 'missing'])
})
