// One DeviceProfile, with the collector of each of its nodes.
import type { ReactNode } from 'react'
import { type ProfilePage, type Ref, ROUTES } from '#dashboard/api.ts'
import { formatCount } from '#dashboard/display/format.ts'
import type { ProfileNode, ProfileNodePage } from '#federation/wire/node-pages.ts'
import type { Profile as DeviceProfile } from '#insights/snapshot.ts'
import { sum } from '#util/sum.ts'
import { Details, Events } from '../components/activity.tsx'
import { type Column, DataTable } from '../components/data-table.tsx'
import { Findings } from '../components/findings.tsx'
import { Card, Columns, Lines } from '../components/layout.tsx'
import { describeCounts } from '../components/reasons.tsx'
import { Alarm, ShareBar, toShares } from '../components/state.tsx'
import { Age } from '../components/time.tsx'
import { useDocument } from '../data/use-document.ts'
import { NodeTable } from '../nodes/node-table.tsx'
import { useFilteredNodes } from '../nodes/use-nodes.ts'
import { Page, PageHeader } from '../shell/page.tsx'
import { Actuators, Readings, Sensors, Totals } from './sources.tsx'

export function Profile({ target }: { target: Ref }): ReactNode {
  const live = useDocument<ProfilePage>(ROUTES.profile(target))
  return <Page live={live}>{(page) => <Content target={target} page={page} />}</Page>
}

function Content({ target, page }: { target: Ref; page: ProfilePage }): ReactNode {
  const { profile } = page
  const { spec, status } = profile
  const profiles = [profile]
  const hasCollectors = Boolean(spec.sensors?.length) || spec.microcontrollers !== undefined
  return (
    <>
      <PageHeader context={`Device profile in ${target.namespace}`} title={target.name} />
      <Totals profiles={profiles} />
      <Findings findings={page.findings} about={{ ...target, kind: 'DeviceProfile' }} />
      {Boolean(spec.actuators?.length) && <Actuators profiles={profiles} />}
      <Sensors profiles={profiles} />
      {hasCollectors && <Collectors target={target} profile={profile} />}
      <Readings profiles={profiles} />
      <Columns>
        <Datasets profile={profile} />
        {spec.microcontrollers && <Offers profile={profile} />}
      </Columns>
      <Events {...page} />
      <Details spec={spec} conditions={status?.conditions} />
    </>
  )
}

const TONES = { Collecting: 'good' } as const

function Collectors({ target, profile }: { target: Ref; profile: DeviceProfile }): ReactNode {
  const detail = useFilteredNodes<ProfileNodePage>('devices', target)
  const problems = profile.status?.problemNodes?.map(({ source, message, ...node }) => ({
    ...node,
    message: source ? `${source}: ${message}` : message,
  }))
  return (
    <NodeTable title="Collectors" detail={detail} problems={problems} columns={COLUMNS} tones={TONES}>
      {detail.data && detail.data.nodes > 0 && <ShareBar shares={toShares(detail.data.states, TONES)} />}
    </NodeTable>
  )
}

const COLUMNS: Column<ProfileNode>[] = [
  { title: 'Devices', cell: ({ sensors }) => formatCount(sum(sensors.map(({ devices }) => devices))) },
  {
    title: 'Rows',
    cell: ({ sensors }) => {
      const last = sensors
        .flatMap(({ lastReading }) => lastReading ?? [])
        .sort()
        .at(-1)
      return (
        <Lines note={last && <Age time={last} />}>{formatCount(sum(sensors.map(({ rows }) => rows)))}</Lines>
      )
    },
  },
  {
    title: 'Dropped',
    cell: ({ sensors }) => (
      <Lines
        note={sensors
          .flatMap(({ name, dropped, skipped }) => (dropped > 0 ? `${name}: ${describeCounts(skipped)}` : []))
          .join('; ')}
      >
        {formatCount(sum(sensors.map(({ dropped }) => dropped)))}
      </Lines>
    ),
  },
  {
    title: 'In fail-safe',
    cell: ({ actuators }) => <Alarm count={sum(actuators.map((each) => each.failSafeDevices))} />,
  },
]

function Datasets({ profile }: { profile: DeviceProfile }): ReactNode {
  return (
    <Card title="Data sets">
      <DataTable
        label="Data sets"
        rows={profile.spec.datasets}
        rowKey={({ name }) => name}
        empty="No data sets."
        columns={[
          {
            title: 'Name',
            cell: ({ name, report }) => (
              <Lines note={report && `Reports predictions of ${report.model}`}>{name}</Lines>
            ),
          },
          {
            title: 'Source',
            cell: ({ sensor, hostPath, files }) => (
              <Lines note={files}>{sensor ? `Sensor ${sensor}` : hostPath}</Lines>
            ),
          },
        ]}
      />
    </Card>
  )
}

function Offers({ profile }: { profile: DeviceProfile }): ReactNode {
  return (
    <Card title="Offered to microcontrollers">
      <DataTable
        label="Offered versions"
        rows={profile.status?.offeredVersions ?? []}
        rowKey={({ model, version }) => `${model}/${version}`}
        empty="No collector offers a version yet."
        columns={[
          { title: 'Model', cell: ({ model }) => <Lines>{model}</Lines> },
          { title: 'Version', cell: ({ version }) => `v${version}` },
          { title: 'Nodes', isNumeric: true, cell: ({ nodes }) => formatCount(nodes) },
        ]}
      />
    </Card>
  )
}
