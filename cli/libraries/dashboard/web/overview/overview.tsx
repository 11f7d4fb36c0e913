// The overview: what needs attention, then the campaigns, models and profiles.
import { type ReactNode, use } from 'react'
import { Link } from 'wouter'
import { appendCoverage } from '#crds/common/coverage.ts'
import { type ModelRow, type OverviewPage, type ProfileRow, ROUTES } from '#dashboard/api.ts'
import { formatCount, NONE } from '#dashboard/display/format.ts'
import { SEVERITIES } from '#insights/finding.ts'
import { sum } from '#util/sum.ts'
import { Budgets } from '../components/budgets.tsx'
import { CampaignTable } from '../components/campaign-table.tsx'
import { CompareButton } from '../components/compare-button.tsx'
import { type Column, DataTable } from '../components/data-table.tsx'
import { Filter, matchesSearch, Search } from '../components/filters.tsx'
import { Findings } from '../components/findings.tsx'
import { Card, Columns, Lines, OutOf, Stat, Stats } from '../components/layout.tsx'
import { Alarm, getTone, State } from '../components/state.tsx'
import { IsFolder } from '../data/is-folder.ts'
import { toPath } from '../data/paths.ts'
import { useDocument } from '../data/use-document.ts'
import { useQuery } from '../data/use-query.ts'
import { Banner, Page, PageHeader } from '../shell/page.tsx'

export function Overview(): ReactNode {
  const View = use(IsFolder) ? KeptRuns : Content
  return <Page live={useDocument<OverviewPage>(ROUTES.overview)}>{(page) => <View all={page} />}</Page>
}

function KeptRuns({ all: { findings, campaigns } }: { all: OverviewPage }): ReactNode {
  return (
    <>
      <PageHeader title="Kept runs" />
      <Findings findings={findings} />
      <CampaignTable
        title="Campaigns"
        campaigns={campaigns}
        empty="The folder has no kept run."
        controls={<CompareButton />}
      />
    </>
  )
}

/** A finding stays if its cause is elsewhere, such as in the hub, but may affect the namespace. */
function selectNamespace(page: OverviewPage, namespace: string): OverviewPage {
  if (namespace === '') return page
  const isInside = (object: { namespace: string }): boolean => object.namespace === namespace
  return {
    ...page,
    findings: page.findings.filter(
      ({ object, affected }) =>
        ['Hub', 'Operator'].includes(object.kind) ||
        isInside(object) ||
        affected.some((each) => isInside(each.object)),
    ),
    campaigns: page.campaigns.filter(({ ref }) => isInside(ref)),
    models: page.models.filter(isInside),
    profiles: page.profiles.filter(isInside),
    budgets: page.budgets.data ? { data: page.budgets.data.filter(isInside) } : page.budgets,
  }
}

function Content({ all }: { all: OverviewPage }): ReactNode {
  const page = selectNamespace(all, useQuery('namespace'))
  const objects = [
    ...all.campaigns.map(({ ref }) => ref),
    ...all.models,
    ...all.profiles,
    ...(all.budgets.data ?? []),
  ]
  const namespaces = objects.map(({ namespace }) => namespace).sort()
  return (
    <>
      <PageHeader
        title="Overview"
        actions={<Filter label="Namespace" all="All namespaces" parameter="namespace" values={namespaces} />}
      />
      <Totals page={page} />
      <Findings findings={page.findings} />
      {objects.length === 0 && (
        <Banner tone="busy" title="Nothing is here yet.">
          Create a campaign folder with <code>tributary new</code>, and apply its manifests with kubectl.
        </Banner>
      )}
      <CampaignTable
        title="Campaigns"
        campaigns={page.campaigns}
        isLoadingRecords={page.isLoadingRecords}
        empty="No campaigns. Apply a FederatedRound to start one."
        controls={<CompareButton />}
      />
      <Columns>
        <Objects
          title="Models"
          section="models"
          rows={page.models}
          columns={MODEL_COLUMNS}
          kind="an EdgeModel"
        />
        <Objects
          title="Profiles"
          section="devices"
          rows={page.profiles}
          columns={PROFILE_COLUMNS}
          kind="a DeviceProfile"
        />
      </Columns>
      <Budgets budgets={page.budgets} />
    </>
  )
}

function Totals({ page: { findings, campaigns, models, profiles } }: { page: OverviewPage }): ReactNode {
  const severities = SEVERITIES.map(
    (severity) => [findings.filter((each) => each.severity === severity).length, severity] as const,
  )
    .filter(([count]) => count > 0)
    .map(([count, severity]) => `${formatCount(count)} ${severity.toLowerCase()}`)
  const count = (rows: { phase: string }[], ...phases: string[]): string =>
    formatCount(rows.filter(({ phase }) => phases.includes(phase)).length)
  const running = campaigns.filter(({ phase }) => getTone(phase) === 'busy').length
  const ready = sum(profiles.map((row) => row.readyNodes))
  const matched = sum(profiles.map((row) => row.matchedNodes))
  return (
    <Stats>
      <Stat
        label="Findings"
        value={formatCount(findings.length)}
        tone={findings[0] ? getTone(findings[0].severity) : 'good'}
        note={severities.join(', ') || 'Nothing needs attention'}
      />
      <Stat
        label="Campaigns"
        value={formatCount(campaigns.length)}
        note={`${formatCount(running)} running, ${count(campaigns, 'Completed')} completed, ${count(campaigns, 'Failed')} failed`}
      />
      <Stat
        label="Models"
        value={formatCount(models.length)}
        note={`${count(models, 'Ready')} ready, ${count(models, 'RollingOut')} rolling out`}
      />
      <Stat
        label="Ready nodes"
        value={matched === 0 ? NONE : <OutOf value={formatCount(ready)} total={formatCount(matched)} />}
        note={profiles.length > 1 && 'Counted once per profile'}
      />
    </Stats>
  )
}

interface ObjectsProps<Row> {
  title: string
  section: 'models' | 'devices'
  kind: string
  rows: Row[]
  columns: Column<Row>[]
}

function Objects<Row extends ModelRow | ProfileRow>({
  title,
  section,
  kind,
  rows,
  columns,
}: ObjectsProps<Row>): ReactNode {
  const plural = title.toLowerCase()
  const search = useQuery(`${plural}-search`)
  const name: Column<Row> = {
    title: 'Name',
    cell: (row) => (
      <Lines note={row.namespace}>
        <Link href={toPath(section, row)}>{row.name}</Link>
      </Lines>
    ),
  }
  const isSearchable = rows.length > 10 || search !== ''
  return (
    <Card
      title={title}
      controls={
        isSearchable && <Search label={`Search ${plural}`} parameter={`${plural}-search`} resets={plural} />
      }
    >
      <DataTable
        label={title}
        parameter={plural}
        rows={rows.filter((row) => matchesSearch(search, `${row.namespace}/${row.name}`))}
        rowKey={(row) => toPath(section, row)}
        columns={[name, ...columns]}
        empty={rows.length > 0 ? 'No name matches the search.' : `No ${plural}. Apply ${kind} to add one.`}
      />
    </Card>
  )
}

const MODEL_COLUMNS: Column<ModelRow>[] = [
  { title: 'Phase', cell: ({ phase }) => <State state={phase} /> },
  {
    title: 'Version',
    cell: ({ version, step, candidateVersion }) => (
      <Lines note={candidateVersion !== undefined && step && `step ${step}`}>{version ?? NONE}</Lines>
    ),
  },
  {
    title: 'Updated',
    isNumeric: true,
    cell: ({ updated }) => updated?.split('/').map(Number).map(formatCount).join(' of ') ?? NONE,
  },
  {
    title: 'Metric',
    isNumeric: true,
    cell: ({ metric = NONE, metricName = '', metricCoverage }) =>
      appendCoverage(`${metric} ${metricName}`.trim(), metricCoverage),
  },
]

const PROFILE_COLUMNS: Column<ProfileRow>[] = [
  {
    title: 'Ready nodes',
    isNumeric: true,
    cell: ({ readyNodes, matchedNodes }) =>
      matchedNodes === 0 ? NONE : `${formatCount(readyNodes)} of ${formatCount(matchedNodes)}`,
  },
  { title: 'Data sets', isNumeric: true, cell: ({ datasets }) => formatCount(datasets) },
  {
    title: 'Devices',
    isNumeric: true,
    cell: ({ devices, sensors }) => (sensors > 0 ? formatCount(devices) : NONE),
  },
  {
    title: 'In fail-safe',
    isNumeric: true,
    cell: ({ failSafeDevices, actuators }) => (actuators > 0 ? <Alarm count={failSafeDevices} /> : NONE),
  },
]
