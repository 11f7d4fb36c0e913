import { expect, it } from 'vitest'
import type { SiteResource } from '#operator/runtime/custom-resources.ts'
import { listUnselectedSites } from './sites.ts'

const metadata = { namespace: 'study', name: 'risk' }

it.each([
  [{}, undefined],
  [{ study: 'ward' }, 'no nodeSelector matches its labels study=ward, tributary.dev/site=north'],
  [{ study: 'ward', ready: 'False' }, undefined],
  [{ includeSites: false }, 'the DeviceProfile lacks includeSites: true'],
  [{ namespace: 'other' }, 'its spec.namespaces lacks study'],
  [{ namespace: 'other', study: 'ward' }, undefined],
])('a site with %j is not selected because: %s', (changes, cause) => {
  const { study, ready, includeSites, namespace } = {
    study: 'wards',
    ready: 'True',
    includeSites: true,
    namespace: 'study',
    ...changes,
  }
  const site = {
    metadata: { name: 'north', labels: { study } },
    spec: { namespaces: [namespace] },
    status: { conditions: [{ type: 'Ready', status: ready }] },
  } as unknown as SiteResource
  const fleet = {
    campaigns: [{ metadata, spec: { participants: { profiles: ['risk'] } } }],
    profiles: [{ metadata, spec: { includeSites, nodeSelector: { matchLabels: { study: 'wards' } } } }],
  } as unknown as Parameters<typeof listUnselectedSites>[1]
  for (const kind of ['FederatedRound', 'DeviceProfile'] as const)
    expect(listUnselectedSites([{ kind, ...metadata, state: '' }], fleet, [site])).toEqual(
      cause ? [{ name: 'north', cause }] : [],
    )
})

it('names a site that a profile lists, and that was revoked', () => {
  const matchExpressions = [{ key: 'tributary.dev/site', operator: 'In', values: ['south'] }]
  const fleet = {
    campaigns: [],
    profiles: [{ metadata, spec: { includeSites: true, nodeSelector: { matchExpressions } } }],
  } as unknown as Parameters<typeof listUnselectedSites>[1]
  expect(listUnselectedSites([{ kind: 'DeviceProfile', ...metadata, state: '' }], fleet, [])).toEqual([
    { name: 'south', cause: expect.stringContaining('there is no such Site') as string },
  ])
})
