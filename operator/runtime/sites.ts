// The seam through which reconcilers and commands see Sites: a Site is a node, and each campaign that it has accepted
// is a training pod. Both follow from the Site object alone, so the hub cannot invent a participant.
import { findCondition } from '#crds/common/find-condition.ts'
import { SITE_LABEL } from '#crds/common/names.ts'
import type { SiteCampaignStatus } from '#crds/site/site.ts'
import { memoize } from '#util/memoize.ts'
import { Cache, type ReadonlyCache } from '../kube/cache.ts'
import type { Node } from '../kube/resources.ts'
import type { SiteResource } from './custom-resources.ts'
import type { NodeView, SiteView } from './types.ts'

export function toSiteNode({
  apiVersion,
  kind,
  metadata,
  spec,
  status = {},
}: SiteResource): Node & { site: SiteView } {
  const { name, uid = '', resourceVersion, labels, creationTimestamp } = metadata
  const ready = findCondition({ status }, 'Ready')
  const lastTransitionTime = status.lastContactTime ?? ready?.lastTransitionTime ?? creationTimestamp
  const isFailing = status.problems?.some(({ reason }) => reason === 'CollectorFailing')
  return {
    apiVersion,
    kind,
    metadata: { name, uid, resourceVersion, labels: { ...labels, [SITE_LABEL]: name } },
    status: {
      conditions: [
        { type: 'Ready', status: ready?.status === 'True' ? 'True' : 'Unknown', lastTransitionTime },
      ],
    },
    site: {
      uid,
      namespaces: spec.namespaces,
      release: status.version,
      serves: status.serves,
      ...(status.collects && { collector: isFailing ? 'Failing' : 'Running' }),
      campaigns: status.campaigns ?? [],
    },
  }
}

/** A Node hides a Site of the same name. */
export function withSiteNodes(
  nodes: ReadonlyCache<Node>,
  sites: ReadonlyCache<SiteResource>,
  onError: (error: unknown) => void,
): ReadonlyCache<Node> {
  const merged = new Cache<Node>(onError)
  const keep = (node: Node): Node => node
  const update = ({ key }: { key: string }): void => {
    const site = sites.get(key)
    const before = merged.get(key)
    const object = nodes.get(key) ?? (site && toSiteNode(site))
    if (object) merged.receive({ type: 'applied', object }, keep)
    else if (before) merged.receive({ type: 'deleted', object: before }, keep)
  }
  nodes.subscribe(update)
  sites.subscribe(update)
  nodes.whenSynced(new AbortController().signal).then(() => merged.markSynced(), onError)
  return merged
}

export function findSiteCampaign(
  { site }: NodeView,
  campaign: { uid: string },
): SiteCampaignStatus | undefined {
  return site?.campaigns.find(({ uid }) => uid === campaign.uid)
}

export const listSites = memoize((nodes: readonly NodeView[]) => nodes.filter(({ site }) => site))

/** For an entry of a status, so that advice does not point to pods. */
export const markSite = (node: NodeView | undefined): { details: { isSite: true } } | undefined =>
  node?.site && { details: { isSite: true } }

export const listServers = memoize((nodes: readonly NodeView[]) =>
  nodes.filter(({ site }) => site?.serves !== false),
)
