// The additions here are made up, because a version need not have any.
import { expect, it } from 'vitest'
import type { Addition } from '#crds/releases/additions.ts'
import { listObstacles } from './obstacles.ts'

const list = (kind: string, object: object, addition: Addition) =>
  listObstacles(kind, { apiVersion: '', kind, metadata: { name: 'a' }, ...object }, [addition])

it.each<[Addition, object, string[]]>([
  [{ path: '' }, {}, ['the whole kind']],
  [{ path: 'spec.a' }, { a: false }, ['spec.a']],
  [{ path: 'spec.a' }, { b: 1 }, []],
  [{ path: 'spec.a[].b' }, { a: [{}, { b: 1 }] }, ['spec.a[].b']],
  [{ path: 'spec.a[].b' }, { a: [{}] }, []],
  [{ path: 'spec.a', default: { b: 1 } }, { a: { b: 1 } }, []],
  [{ path: 'spec.a', default: { b: 1 } }, { a: { b: 2 } }, ['spec.a']],
  [{ path: 'spec.a', value: 'New' }, { a: 'New' }, ['spec.a: New']],
  [{ path: 'spec.a', value: 'New' }, { a: 'Old' }, []],
  [{ path: 'spec.a.b', optional: true }, { a: {} }, ['spec.a.b: not set']],
  [{ path: 'spec.a.b', optional: true }, { a: { b: 1 } }, []],
  [{ path: 'spec.a.b', optional: true }, {}, []],
  [{ path: 'spec.a', maxItems: 1 }, { a: [1, 2] }, ['spec.a: more entries than 1']],
  [{ path: 'spec.a', maxItems: 1 }, { a: [1] }, []],
])('for the addition %j and the spec %j, lists %j', (addition, spec, fields) => {
  expect(list('EdgeModel', { spec }, addition).map(({ field }) => field)).toEqual(fields)
})

it.each<[string, Addition, string, object]>([
  ['FederatedRound', { path: 'spec.training.a' }, 'Delete the campaign', { spec: { training: { a: 1 } } }],
  ['FederatedRound', { path: 'spec.trainingA' }, 'Remove it', { spec: { trainingA: 1 } }],
  ['FederatedRound', { path: 'spec.publish', value: 'New' }, 'Change it', { spec: { publish: 'New' } }],
  [
    'FederatedRound',
    { path: 'spec.hierarchy.type', value: 'New' },
    'Delete the campaign',
    { spec: { hierarchy: { type: 'New' } } },
  ],
  ['EdgeModel', { path: 'spec.outputs[].a' }, 'recreate the EdgeModel', { spec: { outputs: [{ a: 1 }] } }],
  ['PrivacyBudget', { path: 'account.a' }, 'Save the budget with its account', { account: { a: 1 } }],
  ['DeviceProfile', { path: 'spec.a', optional: true }, 'Set it, or delete the DeviceProfile', { spec: {} }],
])('advises for a %s with %j: %s', (kind, addition, advice, object) => {
  expect(list(kind, object, addition).map(({ remedy }) => remedy)).toEqual([expect.stringContaining(advice)])
})
