// What protects a campaign: its guarantee, secure aggregation, the budgets of its data set, and clipping.
import type { ReactNode } from 'react'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { GuaranteeStatus, PrivacyStatus } from '#crds/federated-round/privacy-status.ts'
import type { CampaignPage } from '#dashboard/api.ts'
import { formatCount, formatNumber, pluralize } from '#dashboard/display/format.ts'
import { describeUnit, getUnit, type PrivacyUnit } from '#federation/privacy/unit.ts'
import { Chart } from '../charts/chart.tsx'
import { Budgets } from '../components/budgets.tsx'
import { Card, Columns, Meter, Notes, OutOf, Stat, Stats } from '../components/layout.tsx'
import { describeCounts } from '../components/reasons.tsx'
import { createLimitedChart, createNormChart } from './charts.ts'

/** The default of trainer.trees.minMembers. The pages do not bundle the schemas. */
const MIN_MEMBERS = 3

const PROTECTED = new Map([
  ['Nodes', 'Protects all data of one node; the hub is trusted'],
  ['Rows', 'Protects one sample, also from the hub'],
  ['Groups', 'Protects all rows of one group at a node, also from the hub'],
])

export function Privacy({ page: { campaign, record, budgets } }: { page: CampaignPage }): ReactNode {
  const spec = campaign?.spec ?? record?.spec.campaign.spec ?? {}
  const { privacy } = spec
  const { guarantee, secureAggregation } = privacy ?? {}
  const { guarantee: spent = record?.spec.guarantee, secureAggregation: masking } =
    campaign?.status?.privacy ?? {}
  // For a user who may not read budgets, this condition still says whether the campaign fits.
  const verdict = campaign?.status?.conditions?.find(({ type }) => type === 'BudgetAvailable')?.message
  return (
    <>
      {privacy && (
        <Stats>
          {guarantee && (
            // The status still says Groups if a rollback has dropped the columns.
            <Unit {...getUnit(guarantee)} {...(spent && { protects: spent.type })} />
          )}
          {spent && <Spending {...spent} />}
          {secureAggregation && (
            <Masking label="Secure aggregation" minMembers={secureAggregation.minMembers} masking={masking} />
          )}
        </Stats>
      )}
      <Histograms trainer={spec.trainer} masking={masking} />
      {(guarantee ?? budgets.data) && (
        <Budgets budgets={budgets} empty={guarantee && 'No budget limits this data set.'} />
      )}
      {guarantee && !budgets.data && <Notes notes={[verdict && `The campaign's status says: ${verdict}`]} />}
    </>
  )
}

function Unit(unit: PrivacyUnit): ReactNode {
  return <Stat label="Guarantee" value={describeUnit(unit)} note={PROTECTED.get(unit.protects)} />
}

function Spending({
  spentEpsilon,
  spentRounds,
  epsilon,
  delta,
  noiseMultiplier,
}: GuaranteeStatus): ReactNode {
  const value = <OutOf value={spentEpsilon} total={epsilon} />
  const note = (
    <>
      <Meter value={spentEpsilon} total={epsilon} />
      {pluralize(spentRounds, 'round')}, delta {delta.toExponential()}
    </>
  )
  return (
    <>
      <Stat label="Epsilon of this campaign" value={value} note={note} />
      <Stat label="Noise multiplier" value={formatNumber(noiseMultiplier)} />
    </>
  )
}

interface MaskingProps {
  label: string
  minMembers: number
  masking: PrivacyStatus['secureAggregation']
}

function Histograms({
  trainer,
  masking,
}: Pick<FederatedRoundSpec, 'trainer'> & Pick<MaskingProps, 'masking'>): ReactNode {
  if (trainer?.type !== 'Trees') return null
  const { histograms, minMembers = MIN_MEMBERS } = trainer.trees ?? {}
  return (
    <Stats>
      {histograms === 'Plain' ? (
        <Stat label="Histograms" value="Plain" note="The hub sees those of each node" />
      ) : (
        <Masking label="Masked histograms" minMembers={minMembers} masking={masking} />
      )}
    </Stats>
  )
}

function Masking({ label, minMembers, masking }: MaskingProps): ReactNode {
  const states = Map.groupBy(masking?.groups ?? [], ({ state }) => state)
  const counts = Object.fromEntries([...states].map(([state, { length }]) => [state, length]))
  return (
    <Stat
      label={label}
      value={`Groups of ${formatCount(minMembers)}+`}
      note={states.size > 0 && `This round: ${describeCounts(counts)}`}
    />
  )
}

export function Clipping({ page: { curve } }: { page: CampaignPage }): ReactNode {
  if (!curve.points.some(({ clipping }) => clipping)) return null
  return (
    <Columns>
      <Card title="Clipping norm">
        <Chart size="small" spec={createNormChart(curve)} empty="Updates are not clipped." />
      </Card>
      <Card title="Limited updates">
        <Chart
          size="small"
          spec={createLimitedChart(curve)}
          empty="Privacy hides which updates were limited."
        />
      </Card>
    </Columns>
  )
}
