// Finds the agents that get no new signature, because they are too old. Pure.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { SiteStatus } from '#crds/site/site.ts'
import { RELEASE_TOO_OLD } from '#federation/releases.ts'
import { formatList } from '#util/text/shorten.ts'

const MAX_LISTED = 10

interface WithStatus<Status> {
  readonly metadata: { readonly name: string }
  readonly status?: Status | undefined
}

/** Such an agent still follows the trusted keys, so it would refuse its own models once the old key is retired. */
export function describeOldAgents(
  models: readonly WithStatus<Pick<EdgeModelStatus, 'agents'>>[],
  sites: readonly WithStatus<Pick<SiteStatus, 'serves' | 'problems'>>[],
): string | undefined {
  const isTooOld = ({ reason }: { reason: string }): boolean => reason === RELEASE_TOO_OLD
  const names = new Set([
    ...models.flatMap(({ status }) => status?.agents?.filter(isTooOld).map(({ node }) => node) ?? []),
    // A model's status gives another reason for a site that is offline.
    ...sites.flatMap(({ metadata, status }) =>
      status?.serves && status.problems?.some(isTooOld) ? metadata.name : [],
    ),
  ])
  if (names.size === 0) return undefined
  return `the agents on ${formatList([...names].sort(), MAX_LISTED)} are too old to get new signatures (${RELEASE_TOO_OLD}), so they would serve nothing after their next restart`
}
