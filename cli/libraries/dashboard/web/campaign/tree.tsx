// The tree from the hub to the zones to the nodes. One request fills it, so a large fleet shows mainly its problem nodes.
import type { ReactNode } from 'react'
import { ROUTES } from '#dashboard/api.ts'
import { formatCount, pluralize } from '#dashboard/display/format.ts'
import type { CampaignNode, CampaignNodePage, EdgeController } from '#federation/wire/node-pages.ts'
import type { Campaign } from '#insights/snapshot.ts'
import { Paged } from '../components/data-table.tsx'
import { Card, Meter, Notes } from '../components/layout.tsx'
import { getStateLabel, getTone, ShareBar, State, toShares } from '../components/state.tsx'
import { toRef } from '../data/paths.ts'
import { showNodes } from '../nodes/node-table.tsx'
import { describeZone, useDetail } from '../nodes/use-nodes.ts'
import { Loading } from '../shell/page.tsx'

const MAX_NODES = 120
const NODES_PER_ZONE = 12
const ZONES_PER_PAGE = 4

export function Tree({ campaign }: { campaign: Campaign }): ReactNode {
  const { data, unavailable } = useDetail<CampaignNodePage>(
    ROUTES.nodes('campaigns', toRef(campaign), { limit: MAX_NODES }),
  )
  if (data?.nodes === 0) return null
  if (unavailable !== undefined) return <StatusTree campaign={campaign} />
  return (
    <Card title="Topology" description="Zones and nodes with problems come first.">
      {data ? <HubTree page={data} direct={describeDirectRoute(campaign)} /> : <Loading height={120} />}
    </Card>
  )
}

function Branches<Zone>({
  hub,
  zones,
  children,
}: {
  hub: string
  zones: readonly Zone[]
  children: (zone: Zone) => ReactNode
}): ReactNode {
  return (
    <Paged label="zones" items={zones} size={ZONES_PER_PAGE} parameter="zones">
      {(items) => (
        <div>
          <p className="hub">
            <b>Hub</b> · {hub}
          </p>
          <ul className="tree" aria-label="Zones">
            {items.map(children)}
          </ul>
        </div>
      )}
    </Paged>
  )
}

/** For a zone without an edge controller. Controllers are removed when their campaign ends. */
function describeDirectRoute({ spec, status }: Campaign): string {
  const hasEnded = ['Completed', 'Failed'].includes(status?.phase ?? '')
  return hasEnded && spec.hierarchy.type === 'Zones' ? 'edge controllers have ended' : 'directly to the hub'
}

function HubTree({ page, direct }: { page: CampaignNodePage; direct: string }): ReactNode {
  const byZone = Map.groupBy(page.items, ({ zone }) => zone)
  return (
    <>
      <Branches hub={pluralize(page.nodes, 'node')} zones={page.zones}>
        {({ name, nodes, states, controller }) => (
          <li key={name}>
            <div className="zone">
              <div>
                <h3>{describeZone(name)}</h3>
                {controller ? (
                  <State state={controller.connected ? 'Connected' : 'Unreachable'} />
                ) : (
                  <span className="muted small">{direct}</span>
                )}
              </div>
              {controller && <Controller controller={controller} />}
              <ShareBar shares={toShares(states)} />
            </div>
            <Leaves zone={name} total={nodes} nodes={byZone.get(name)?.slice(0, NODES_PER_ZONE) ?? []} />
          </li>
        )}
      </Branches>
      <Notes notes={[page.omittedZones > 0 && `Not shown: ${pluralize(page.omittedZones, 'more zone')}.`]} />
    </>
  )
}

function Controller({
  controller,
}: {
  controller: Pick<EdgeController, 'node' | 'received' | 'wanted' | 'message'>
}): ReactNode {
  const { node, received, wanted, message } = controller
  return (
    <p className="muted small">
      {node ? `Controller on ${node}` : 'No controller'} · {formatCount(received)} of{' '}
      {pluralize(wanted, 'update')}
      {message && ` · ${message}`}
    </p>
  )
}

function Leaves({ zone, total, nodes }: { zone: string; total: number; nodes: CampaignNode[] }): ReactNode {
  return (
    <ul className="leaves" aria-label={`Nodes in ${describeZone(zone)}`}>
      {nodes.map(({ name, state }) => (
        <li key={name} data-tone={getTone(state)}>
          {name} <b>{getStateLabel(state)}</b>
        </li>
      ))}
      {total > nodes.length && (
        <li>
          <button type="button" className="link" onClick={() => showNodes({ zone })}>
            List all {pluralize(total, 'node')}
          </button>
        </li>
      )}
    </ul>
  )
}

/** Without the hub's detail. The table of nodes says why that is missing. */
function StatusTree({ campaign: { status } }: { campaign: Campaign }): ReactNode {
  if (!status?.tiers?.length) return null
  const zones = status.tiers.toSorted(
    (a, b) => Number(b.message !== undefined) - Number(a.message !== undefined),
  )
  return (
    <Card title="Topology" description="From the status, which counts each zone's updates.">
      <Branches hub={pluralize(zones.length, 'zone')} zones={zones}>
        {(zone) => (
          <li key={zone.zone}>
            <div className="zone">
              <div>
                <h3>{zone.zone}</h3>
                <State state={zone.state} tone={zone.message === undefined ? undefined : 'warn'} />
              </div>
              <Controller controller={zone} />
              <Meter value={zone.received} total={zone.wanted} />
            </div>
          </li>
        )}
      </Branches>
    </Card>
  )
}
