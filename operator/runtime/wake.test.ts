import { beforeEach, describe, expect, it } from 'vitest'
import { HOLD_LABEL, LABELS } from '#crds/common/names.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { Change_Kind as ChangeKind } from '#federation/wire/generated/tributary.ts'
import type { Caches } from './caches.ts'
import { Cache } from '../kube/cache.ts'
import { WorkQueue } from '../kube/queue.ts'
import { ManualClock } from '../kube/testing/manual-clock.ts'
import type { KubeObject } from '../kube/types.ts'
import { wakeOnChanges, wakeOnHubChanges } from './wake.ts'

type Kind = keyof Caches

let caches: Record<Kind, Cache<KubeObject>>
let woken: string[]
let queues: Parameters<typeof wakeOnChanges>[1]
let version = 0

function createQueue(kind: string): WorkQueue {
  const add = (key: string): void => {
    woken.push(`${kind} ${key}`)
  }
  const addAfter = (key: string, delayMs: number): void => {
    add(delayMs === 0 ? key : `${key} later`)
  }
  return { add, addAfter } as Partial<WorkQueue> as WorkQueue
}

/** Applies a change to a cache and returns the enqueued keys, sorted. */
function put(
  kind: Kind,
  name: string,
  changes: Partial<KubeObject> & { spec?: unknown; status?: unknown } = {},
): string[] {
  const before = caches[kind].get(`city/${name}`) ?? caches[kind].get(name)
  const metadata = {
    name,
    ...(kind === 'nodes' ? {} : { namespace: 'city' }),
    uid: name,
    generation: 1,
    ...changes.metadata,
    resourceVersion: String(++version),
  }
  const object = { apiVersion: 'v1', kind, ...before, ...changes, metadata }
  return wokenBy(() => {
    caches[kind].receive({ type: 'applied', object }, (each) => each)
  })
}

function wokenBy(act: () => void): string[] {
  woken = []
  act()
  return woken.sort()
}

const label = (labels: Record<string, string>) => ({ metadata: { name: '', labels } })
const pickSpec = (manifest: { spec?: unknown }) => ({ spec: manifest.spec })
const ended = (type: string) => ({ status: { conditions: [{ type, status: 'True' }] } })

function round(name: string, profile: string, more: object = {}, changes: object = {}): void {
  const { spec } = minimalRound({
    participants: { profiles: [profile] },
    hierarchy: { type: 'Flat' },
    ...more,
  })
  put('campaigns', name, { spec, ...changes })
}

describe('enqueueing on changes', () => {
  beforeEach(() => {
    const cache = () =>
      new Cache<KubeObject>((error) => {
        throw error
      })
    caches = {
      campaigns: cache(),
      models: cache(),
      profiles: cache(),
      budgets: cache(),
      sites: cache(),
      nodes: cache(),
      pods: cache(),
      ownPods: cache(),
      terminatingNamespaces: cache(),
      daemonSets: cache(),
    }
    woken = []
    queues = {
      campaigns: createQueue('campaign'),
      models: createQueue('model'),
      profiles: createQueue('profile'),
      orphans: createQueue('orphan'),
    }
    for (const site of ['north', 'south'])
      put('profiles', site, pickSpec(minimalProfile({ nodeSelector: { matchLabels: { site } } })))
    put(
      'models',
      'digits',
      pickSpec(minimalModel({ serving: { nodeSelector: { matchLabels: { serves: 'yes' } } } })),
    )
    round('north-1', 'north')
    round('north-picky', 'north', {
      participants: { profiles: ['north'], nodeSelector: { matchLabels: { fast: 'yes' } } },
    })
    round('south-1', 'south')
    round('south-zoned', 'south', { hierarchy: { type: 'Zones', zones: { nodeLabel: 'zone' } } })
    round('north-complete', 'north', {}, ended('Complete'))
    round('north-failed', 'north', {}, ended('Failed'))
    wakeOnChanges(caches as unknown as Caches, queues)
  })

  it('enqueues every object at startup', () => {
    expect(woken).toHaveLength(9)
  })

  it.each([
    {
      name: 'the objects that select the node',
      labels: { site: 'north' },
      want: ['campaign city/north-1', 'profile city/north'],
    },
    {
      name: 'the objects that select the node by several labels',
      labels: { site: 'north', fast: 'yes' },
      want: ['campaign city/north-1', 'campaign city/north-picky', 'profile city/north'],
    },
    { name: 'the model that is served on the node', labels: { serves: 'yes' }, want: ['model city/digits'] },
    {
      name: 'the campaign that may run an edge controller on the node',
      labels: { zone: 'a' },
      want: ['campaign city/south-zoned'],
    },
    { name: 'nothing for an unselected node', labels: { site: 'east' }, want: [] },
  ])('skips finished campaigns when a node changes (enqueued: $name)', ({ labels, want }) => {
    expect(put('nodes', 'a', label(labels))).toEqual(want)
  })

  it('enqueues the served model when a node gets the hold label', () => {
    put('nodes', 'a', label({ serves: 'yes' }))
    expect(put('nodes', 'a', label({ serves: 'yes', [HOLD_LABEL]: '' }))).toEqual(['model city/digits'])
  })

  it("enqueues the objects whose selectors matched a node's previous labels", () => {
    put('nodes', 'a', label({ site: 'north' }))
    expect(put('nodes', 'a', label({}))).toEqual(['campaign city/north-1', 'profile city/north'])
    expect(put('nodes', 'a', label({ other: 'x' }))).toEqual([])
  })

  it.each<{ kind: Kind; name: string; own: string; campaigns: string[] }>([
    { kind: 'profiles', name: 'north', own: 'profile city/north', campaigns: ['north-1', 'north-picky'] },
    {
      kind: 'models',
      name: 'digits',
      own: 'model city/digits',
      campaigns: ['north-1', 'north-picky', 'south-1', 'south-zoned'],
    },
  ])(
    'enqueues the campaigns that reference an object when its spec changes, but not when its status changes: $kind',
    (given) => {
      const { kind, name, own, campaigns } = given
      const change = () => put(kind, name, { metadata: { name, generation: 2 } })
      // A model's plan lists the conversions of the profiles.
      const models = kind === 'profiles' ? ['model city/digits'] : []
      expect(change()).toEqual([...campaigns.map((campaign) => `campaign city/${campaign}`), ...models, own])
      expect(change()).toEqual([kind === 'profiles' ? `${own} later` : own])
    },
  )

  it('enqueues a model with automatic retraining when a campaign starts or finishes', () => {
    const retraining = (name: string) => ({
      retraining: { federatedRoundRef: { name }, schedule: '0 2 * * *' },
    })
    put('models', 'digits', pickSpec(minimalModel(retraining('north-1'))))
    put('models', 'misled', pickSpec(minimalModel(retraining('north-1'))))
    const { spec } = minimalRound()
    expect(put('campaigns', 'new', { spec })).toEqual(['campaign city/new', 'model city/digits'])
    expect(put('campaigns', 'new', { status: { phase: 'Training' } })).toEqual(['campaign city/new'])
    expect(put('campaigns', 'new', ended('Complete'))).toEqual(['campaign city/new', 'model city/digits'])
    expect(put('campaigns', 'north-1', ended('Failed'))).toEqual([
      'campaign city/north-1',
      'model city/digits',
      'model city/misled',
    ])
  })

  it.each(['campaigns', 'models', 'profiles'] as const)(
    'reconciles %s once when 200 Sites change within a second',
    async (kind) => {
      const clock = new ManualClock()
      const queue = new WorkQueue({ clock, random: () => 0 })
      queues[kind] = queue
      const labels = { site: 'north', serves: 'yes' }
      let reconciles = 0
      for (let index = 0; index < 200; index++) {
        put('nodes', `site-${index}`, { kind: 'Site', metadata: { name: `site-${index}`, labels } })
        await clock.advance(5)
        for (; queue.depth > 0; reconciles++) queue.done((await queue.take())!)
      }
      expect(reconciles).toBe(1)
    },
  )

  it('enqueues the objects that selected a Site immediately if the Site is deleted', () => {
    put('nodes', 'a', { kind: 'Site', metadata: { name: 'a', labels: { site: 'north', serves: 'yes' } } })
    const object = caches.nodes.get('a')!
    const drop = () => caches.nodes.receive({ type: 'deleted', object }, (each) => each)
    expect(wokenBy(drop)).toEqual(['campaign city/north-1', 'model city/digits', 'profile city/north'])
  })

  it("enqueues a pod's campaign after a delay if the pod changes, or immediately if the pod is deleted", () => {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'FederatedRound', name: 'north-1', uid: 'north-1' }]
    const metadata = { name: 'pod', ownerReferences }
    expect(put('pods', 'pod', { metadata })).toEqual(['campaign city/north-1 later'])
    expect(put('pods', 'pod', { metadata })).toEqual(['campaign city/north-1 later'])
    const object = caches.pods.get('city/pod')!
    const drop = () => caches.pods.receive({ type: 'deleted', object }, (each) => each)
    expect(wokenBy(drop)).toEqual(['campaign city/north-1'])
  })

  it('enqueues a profile after a delay when its collectors change', () => {
    const listener = wakeOnHubChanges(caches as unknown as Caches, queues)
    const change = { kind: ChangeKind.PROFILE, namespace: 'city', name: '', uid: 'north' }
    const soon = ['profile city/north later']
    expect(wokenBy(() => listener.onChange(change))).toEqual(soon)
    expect(wokenBy(() => listener.onChange({ ...change, namespace: 'village' }))).toEqual([])
    const labels = { [LABELS.deviceProfile]: 'north' }
    expect(put('pods', 'collector', { metadata: { name: 'collector', labels } })).toEqual(soon)
  })

  it('enqueues the profiles that have sensors soon after the hub is lost', () => {
    const listener = wakeOnHubChanges(caches as unknown as Caches, queues)
    put('profiles', 'north', pickSpec(minimalProfile({ sensors: [{ name: 'road' }] })))
    expect(wokenBy(() => listener.onDisconnect?.())).toEqual(['profile city/north later'])
  })

  it("enqueues a profile when its DaemonSet changes or an actuator's model changes", () => {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'DeviceProfile', name: 'north', uid: 'north' }]
    const metadata = { name: 'north-collector', ownerReferences }
    expect(put('daemonSets', 'north-collector', { metadata })).toEqual(['profile city/north'])
    put('profiles', 'north', pickSpec(minimalProfile({ actuators: [{ model: 'digits' }] })))
    const changed = put('models', 'digits', { metadata: { name: 'digits', generation: 2 } })
    expect(changed).toContain('profile city/north')
  })

  it('enqueues an orphan check when an EdgeModel is replaced or the hub reports an unknown model', () => {
    const replaced = put('models', 'digits', { metadata: { name: 'digits', uid: 'new' } })
    expect(replaced).toContain('orphan model/city/digits/digits')
    const listener = wakeOnHubChanges(caches as unknown as Caches, queues)
    const change = { kind: ChangeKind.MODEL, namespace: 'city', name: 'digits', uid: 'old' }
    expect(wokenBy(() => listener.onChange(change))).toContain('orphan model/city/digits/old')
    expect(wokenBy(() => listener.onChange({ ...change, name: 'gone' }))).toEqual([
      'orphan model/city/gone/old',
    ])
  })

  it.each([
    { name: 'digits', want: ['model city/digits'] },
    { name: 'city.digits', want: ['model city/digits'] },
    { name: 'letters', want: [] },
  ])(
    'enqueues the models that have a name conflict with a new EdgeModel: village/$name',
    ({ name, want }) => {
      const own = `model village/${name}`
      const created = put('models', name, { spec: {}, metadata: { name, namespace: 'village' } })
      expect(created).toEqual([...want, own])
      const edited = put('models', 'digits', { metadata: { name: 'digits', generation: 2 } })
      expect(edited.includes(own)).toBe(want.length > 0)
      expect(put('models', 'digits', { metadata: { name: 'digits', generation: 2 } })).not.toContain(own)
    },
  )

  it('enqueues an orphan check when a profile with twins is replaced, or the hub has twins of an unknown one', () => {
    put('profiles', 'road', { spec: minimalProfile().spec, status: { twins: {} } })
    const replaced = put('profiles', 'road', { metadata: { name: 'road', uid: 'new' } })
    expect(replaced).toContain('orphan profile/city/road/road')
    const listener = wakeOnHubChanges(caches as unknown as Caches, queues)
    const change = { kind: ChangeKind.PROFILE, namespace: 'city', name: 'road', uid: 'old' }
    expect(wokenBy(() => listener.onChange(change))).toEqual(['orphan profile/city/road/old'])
    expect(wokenBy(() => listener.onChange({ ...change, uid: 'new' }))).toEqual(['profile city/road later'])
  })

  it('on an agent report, enqueues the model and any campaigns that await admission or are publishing', () => {
    const listener = wakeOnHubChanges(caches as unknown as Caches, queues)
    const change = { kind: ChangeKind.MODEL, namespace: 'city', name: 'digits', uid: 'digits' }
    const notify = () => wokenBy(() => listener.onChange(change))
    expect(notify()).toHaveLength(5)
    for (const name of ['north-1', 'north-picky', 'south-1', 'south-zoned'])
      put('campaigns', name, ended('ModelReady'))
    expect(notify()).toEqual(['model city/digits'])
    put('campaigns', 'south-1', { status: { phase: 'Publishing', ...ended('ModelReady').status } })
    expect(notify()).toEqual(['campaign city/south-1', 'model city/digits'])
  })
})
