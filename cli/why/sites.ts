// Finds the connected sites that the explained objects do not select, and the named ones that do not exist,
// because no status mentions them.
import { listNamedSites } from '#local/folder/sites.ts'
import { SITE_LABEL } from '#crds/common/names.ts'
import { listProfileNames } from '#crds/federated-round/spec-access.ts'
import type { FleetSnapshot } from '#insights/snapshot.ts'
import type { SiteResource } from '#operator/runtime/custom-resources.ts'
import { selectsNode } from '#operator/runtime/nodes.ts'
import { toSiteNode } from '#operator/runtime/sites.ts'
import { toNodeView } from '#operator/runtime/views.ts'
import type { ExplainedObject, UnselectedSite } from './explanation.ts'

const ABSENT = 'a DeviceProfile names it, but there is no such Site; apply its manifest, or remove the name'

export function listUnselectedSites(
  objects: readonly ExplainedObject[],
  { campaigns, profiles: all }: Pick<FleetSnapshot, 'campaigns' | 'profiles'>,
  sites: readonly SiteResource[],
): UnselectedSite[] {
  const isExplained = (kind: string, name: string): boolean =>
    objects.some((object) => object.kind === kind && object.name === name)
  const used = campaigns
    .filter(({ metadata }) => isExplained('FederatedRound', metadata.name))
    .flatMap(({ spec }) => listProfileNames(spec))
  const profiles = all.filter(
    ({ metadata: { name } }) => used.includes(name) || isExplained('DeviceProfile', name),
  )
  const namespace = profiles[0]?.metadata.namespace
  if (namespace === undefined) return []
  const absent = listNamedSites(profiles).filter((name) => !sites.some((site) => site.metadata.name === name))
  const unselected = sites.flatMap((site) => {
    const node = toNodeView(toSiteNode(site))
    const selects = (changes = {}, view = node): boolean =>
      profiles.some(({ spec }) => selectsNode({ ...spec, ...changes }, namespace, view))
    if (node.ready !== 'True' || selects()) return []
    const { name, labels = {} } = site.metadata
    if (!site.spec.namespaces.includes(namespace)) {
      // Most sites of other namespaces have nothing to do with these objects.
      const admitted = toNodeView(toSiteNode({ ...site, spec: { ...site.spec, namespaces: [namespace] } }))
      return selects({}, admitted) ? { name, cause: `its spec.namespaces lacks ${namespace}` } : []
    }
    if (selects({ includeSites: true })) return { name, cause: 'the DeviceProfile lacks includeSites: true' }
    const shown = Object.entries({ ...labels, [SITE_LABEL]: name }).map((label) => label.join('='))
    return { name, cause: `no nodeSelector matches its labels ${shown.join(', ')}` }
  })
  return [...unselected, ...absent.map((name) => ({ name, cause: ABSENT }))]
}
