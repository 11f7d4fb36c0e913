import { expect, it } from 'vitest'
import { PURPOSE_ANNOTATION, RETRAINS_ANNOTATION } from '#crds/common/names.ts'
import { aCampaign, aProfile } from '../testing/builders.ts'
import type { SiteResource } from '../runtime/custom-resources.ts'
import { listAssignments } from './assignments.ts'

const { namespace, name, uid, spec } = aCampaign()

function assign(annotations: Record<string, string>) {
  const profile = {
    metadata: { namespace, name: 'gateway' },
    spec: { ...aProfile().spec, includeSites: true },
  }
  const sources = {
    campaigns: { list: () => [{ metadata: { namespace, name, uid, annotations }, spec }] },
    models: { get: () => ({ metadata: { namespace, name, uid: 'm' }, spec: {} }) },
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

it('carries a bounded purpose outside of the terms', () => {
  expect(assign({ [PURPOSE_ANNOTATION]: 'x'.repeat(9999) })).toEqual([
    { ...assign({})[0], purpose: `${'x'.repeat(511)}…` },
  ])
})
