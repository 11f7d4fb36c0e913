// The collectors, sensors and actuators of all profiles.
import type { ReactNode } from 'react'
import { type DevicesPage, ROUTES } from '#dashboard/api.ts'
import { formatCount, NONE } from '#dashboard/display/format.ts'
import type { Profile } from '#insights/snapshot.ts'
import { type Column, DataTable } from '../components/data-table.tsx'
import { matchesSearch, Search } from '../components/filters.tsx'
import { Findings } from '../components/findings.tsx'
import { Card } from '../components/layout.tsx'
import { Alarm } from '../components/state.tsx'
import { toPath, toRef } from '../data/paths.ts'
import { useDocument } from '../data/use-document.ts'
import { useQuery } from '../data/use-query.ts'
import { Page, PageHeader } from '../shell/page.tsx'
import { Actuators, ProfileLink, Readings, Sensors, Totals } from './sources.tsx'

export function Devices(): ReactNode {
  return <Page live={useDocument<DevicesPage>(ROUTES.devices)}>{(page) => <Content page={page} />}</Page>
}

function Content({ page }: { page: DevicesPage }): ReactNode {
  const search = useQuery('search')
  const profiles = page.profiles.filter(({ metadata }) =>
    matchesSearch(search, `${metadata.namespace ?? ''}/${metadata.name}`),
  )
  return (
    <>
      <PageHeader
        title="Devices"
        facts={[page.profiles.length > 1 && 'A node counts once for each profile that selects it.']}
        actions={
          page.profiles.length > 1 && <Search label="Search profiles" parameter="search" resets="profiles" />
        }
      />
      <Totals profiles={profiles} />
      <Findings findings={page.findings} />
      <Card title="Collectors by profile">
        <DataTable
          label="Profiles"
          parameter="profiles"
          rows={profiles}
          rowKey={(profile) => toPath('devices', toRef(profile))}
          columns={COLUMNS}
          empty={
            page.profiles.length > 0
              ? 'No profile matches the search.'
              : 'No profiles. Apply a DeviceProfile to add one.'
          }
        />
      </Card>
      <Actuators profiles={profiles} />
      <Sensors profiles={profiles} />
      <Readings profiles={profiles} />
    </>
  )
}

function describeFraction(value: number | undefined, total: number | undefined): string {
  if (total === undefined) return value === undefined ? NONE : formatCount(value)
  return `${formatCount(value ?? 0)} of ${formatCount(total)}`
}

const COLUMNS: Column<Profile>[] = [
  { title: 'Profile', cell: (profile) => <ProfileLink profile={profile} /> },
  {
    title: 'Ready nodes',
    isNumeric: true,
    cell: ({ status }) => describeFraction(status?.readyNodes, status?.matchedNodes),
  },
  {
    title: 'Collectors',
    isNumeric: true,
    cell: ({ status }) => describeFraction(status?.collectors, status?.expectedCollectors),
  },
  { title: 'Failing', isNumeric: true, cell: ({ status }) => <Alarm count={status?.failingCollectors} /> },
  { title: 'Devices', isNumeric: true, cell: ({ status }) => formatCount(status?.devices) },
  {
    title: 'Dropped readings',
    isNumeric: true,
    cell: ({ status }) => <Alarm count={status?.droppedReadings} tone="warn" />,
  },
  {
    title: 'Devices in fail-safe',
    isNumeric: true,
    cell: ({ spec, status }) => (
      <Alarm count={status?.failSafeDevices ?? (spec.actuators?.length ? 0 : undefined)} />
    ),
  },
]
