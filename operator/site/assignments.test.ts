import { describe, expect, it } from 'vitest'
import { PURPOSE_ANNOTATION, RETRAINS_ANNOTATION } from '#crds/common/names.ts'
import { PROTECTIONS, WITH_MIN_ROWS } from '#crds/testing/invalid-privacy.ts'
import { aCampaign, aProfile } from '../testing/builders.ts'
import type { SiteResource } from '../runtime/custom-resources.ts'
import { listAssignments } from './assignments.ts'

const { namespace, name, uid, spec } = aCampaign()

function assign(annotations: Record<string, string>, campaign = spec) {
  const profile = {
    metadata: { namespace, name: 'gateway' },
    spec: { ...aProfile().spec, includeSites: true },
  }
  const sources = {
    campaigns: { list: () => [{ metadata: { namespace, name, uid, annotations }, spec: campaign }] },
    models: { get: () => ({ metadata: { namespace, name, uid: 'm' }, spec: {} }), list: () => [] },
    profiles: { get: () => profile },
  } as unknown as Parameters<typeof listAssignments>[0]
  const labels = profile.spec.nodeSelector.matchLabels
  const site = { metadata: { name: 'clinic', labels }, spec: { publicKey: '', namespaces: [namespace] } }
  return listAssignments(sources, site as SiteResource).assignments
}

// A site's approval is a digest of the terms, and a site of 0.4.0 rejects terms that it does not know.
it('marks a retraining outside of its terms', () => {
  const [original] = assign({})
  expect(original).toHaveProperty('terms')
  expect(original).not.toHaveProperty('retrains')
  expect(assign({ [RETRAINS_ANNOTATION]: 'true' })).toEqual([{ ...original, retrains: true }])
})

it('assigns no campaign with minRows, which a site of the previous release would train', () => {
  expect(assign({}, aCampaign(PROTECTIONS.Rows).spec)).toHaveLength(1)
  expect(assign({}, aCampaign(WITH_MIN_ROWS).spec)).toEqual([])
})

it('carries a bounded purpose outside of the terms', () => {
  expect(assign({ [PURPOSE_ANNOTATION]: 'x'.repeat(9999) })).toEqual([
    { ...assign({})[0], purpose: `${'x'.repeat(511)}…` },
  ])
})

describe('a campaign on a sensor, with labels from a log', () => {
  const orders = {
    name: 'orders',
    hostPath: '/srv/orders',
    files: '*.csv',
    time: { column: 'at' },
    groupBy: ['pump'],
  }
  const later = { dataset: 'orders', withinSeconds: 60, label: 'fails', otherwise: 'ok' }
  const selection = { nodeSelector: {}, includeSites: true }

  function order(collects: boolean, sensor: object = { mqtt: { address: 'mqtt://broker', topic: 'a/b' } }) {
    const model = {
      metadata: { namespace, name, uid: 'm' },
      spec: {
        inputs: [{ columns: [{ name: 'heat' }] }],
        outputs: [{ classes: ['ok', 'fails'], later }],
        serving: selection,
      },
    }
    const unserved = { metadata: { namespace, name: 'other' }, spec: { serving: { nodeSelector: {} } } }
    const datasets = [{ name: spec.dataset, sensor: 'pumps' }, orders]
    const profile = {
      metadata: { namespace, name: 'gateway' },
      spec: { ...selection, datasets, sensors: [{ name: 'pumps', ...sensor }] },
    }
    const sources = {
      campaigns: { list: () => [{ metadata: { namespace, name, uid }, spec }] },
      models: { get: () => model, list: () => [model, unserved] },
      profiles: { get: () => profile },
    } as unknown as Parameters<typeof listAssignments>[0]
    const site = {
      metadata: { name: 'plant' },
      spec: { publicKey: '', namespaces: [namespace] },
      status: { version: '0.6.0', collects },
    }
    return listAssignments(sources, site as SiteResource)
  }

  it('is offered only to a site that collects, and never on a camera', () => {
    expect(order(false)).toMatchObject({ assignments: [], models: [] })
    expect(order(true, { camera: { address: 'http://camera' } }).assignments).toEqual([])
  })

  it('names the log but no path, and describes the served model outside the terms', () => {
    const { assignments, models } = order(true)
    expect(assignments).toMatchObject([{ terms: { data: { collected: true, labelsFrom: later } } }])
    expect(JSON.stringify(assignments)).not.toMatch(/srv|csv|broker|sqlite"[^:]|takes/)
    expect(models).toMatchObject([{ name, uid: 'm', facts: { columns: ['heat'], classes: ['ok', 'fails'] } }])
  })
})
