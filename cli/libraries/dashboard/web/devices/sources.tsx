// The sensors, actuators and dropped readings of one or more profiles.
import type { ReactNode } from 'react'
import { Link } from 'wouter'
import type { Actuator } from '#crds/device-profile/actuators.ts'
import { formatCount, formatDuration } from '#dashboard/display/format.ts'
import type { Profile } from '#insights/snapshot.ts'
import { sum } from '#util/sum.ts'
import { type Column, DataTable } from '../components/data-table.tsx'
import { Card, Columns, Fraction, Lines, Stat, Stats } from '../components/layout.tsx'
import { Reasons } from '../components/reasons.tsx'
import { Alarm, State } from '../components/state.tsx'
import { toPath, toRef } from '../data/paths.ts'

type Status = NonNullable<Profile['status']>
type Sensor = NonNullable<Profile['spec']['sensors']>[number]

interface Props {
  profiles: readonly Profile[]
}

function Twins({ profiles }: Props): ReactNode {
  const all = profiles.flatMap(({ status }) => status?.twins ?? [])
  if (all.length === 0) return null
  const total = (read: (twins: (typeof all)[number]) => number): number => sum(all.map(read))
  const silent = total(({ silentNodes }) => silentNodes)
  const problems = Object.entries({
    stale: total(({ stale }) => stale),
    [silent === 1 ? 'node not reporting' : 'nodes not reporting']: silent,
    'updates dropped': total(({ dropped = {} }) => sum(Object.values(dropped))),
  }).filter(([, count]) => count > 0)
  const counts = [['with a prediction', total(({ predicted }) => predicted)] as const, ...problems]
  return (
    <Stat
      label="Twins"
      value={formatCount(total((twins) => twins.total))}
      tone={problems.length > 0 ? 'warn' : undefined}
      note={counts.map(([what, count]) => `${formatCount(count)} ${what}`).join(', ')}
    />
  )
}

export function Totals({ profiles }: Props): ReactNode {
  const total = (read: (status: Status) => number | undefined): number =>
    sum(profiles.map(({ status = {} }) => read(status)))
  const failSafe = total((each) => each.failSafeDevices)
  const dropped = total((each) => each.droppedReadings)
  const collectors = total((each) => each.collectors)
  return (
    <Stats>
      <Fraction
        label="Ready nodes"
        value={total((each) => each.readyNodes)}
        total={total((each) => each.matchedNodes)}
      />
      <Fraction
        label="Connected collectors"
        value={collectors}
        total={Math.max(
          collectors,
          total((each) => each.expectedCollectors),
        )}
      />
      <Stat label="Devices" value={formatCount(total((each) => each.devices))} note="With recent readings" />
      <Stat
        label="Dropped readings"
        value={formatCount(dropped)}
        tone={dropped > 0 ? 'warn' : undefined}
        note="Since the collectors started"
      />
      <Stat
        label="Devices in fail-safe"
        value={formatCount(failSafe)}
        tone={failSafe > 0 ? 'bad' : undefined}
        note="Their predictions stopped"
      />
      <Twins profiles={profiles} />
    </Stats>
  )
}

export function ProfileLink({ profile }: { profile: Profile }): ReactNode {
  const ref = toRef(profile)
  return (
    <Lines note={ref.namespace}>
      <Link href={toPath('devices', ref)}>{ref.name}</Link>
    </Lines>
  )
}

/** Omits the address, because that of a camera can contain a secret. */
function describeConnection({ mqtt, opcua }: Sensor | Actuator): string {
  if (mqtt) return `MQTT ${mqtt.topic}`
  return opcua ? 'OPC UA' : 'Camera'
}

interface Row {
  profile: Profile
  spec: Sensor | Actuator
  status: { collectors: number; failing: number } | undefined
}

const toKey = ({ profile, spec }: Row): string => `${toPath('devices', toRef(profile))}/${spec.name}`

function listFirstColumns(title: string, { length }: readonly Profile[]): (Column<Row> | false)[] {
  return [
    { title, cell: ({ spec }) => <Lines note={describeConnection(spec)}>{spec.name}</Lines> },
    length > 1 && { title: 'Profile', cell: ({ profile }) => <ProfileLink profile={profile} /> },
  ]
}

const COLLECTOR_COLUMNS: Column<Row>[] = [
  { title: 'Collectors', isNumeric: true, cell: ({ status }) => formatCount(status?.collectors) },
  { title: 'Failing', isNumeric: true, cell: ({ status }) => <Alarm count={status?.failing} /> },
]

export function Sensors({ profiles }: Props): ReactNode {
  const rows = profiles.flatMap((profile) =>
    (profile.spec.sensors ?? []).map((spec) => ({
      profile,
      spec,
      status: profile.status?.sensors?.find(({ name }) => name === spec.name),
    })),
  )
  return (
    <Card title="Sensors">
      <DataTable<(typeof rows)[number]>
        label="Sensors"
        parameter="sensors"
        rows={rows.sort((a, b) => (b.status?.failing ?? 0) - (a.status?.failing ?? 0))}
        rowKey={toKey}
        empty="No sensors. Add spec.sensors to a DeviceProfile to collect readings."
        columns={[
          ...listFirstColumns('Sensor', profiles),
          ...COLLECTOR_COLUMNS,
          { title: 'Devices', isNumeric: true, cell: ({ status }) => formatCount(status?.devices) },
          {
            title: 'Dropped readings',
            isNumeric: true,
            cell: ({ status }) => <Alarm count={status?.droppedReadings} tone="warn" />,
          },
        ]}
      />
    </Card>
  )
}

export function Actuators({ profiles }: Props): ReactNode {
  const rows = profiles.flatMap((profile) =>
    (profile.spec.actuators ?? []).map((spec) => ({
      profile,
      spec,
      status: profile.status?.actuators?.find(({ name }) => name === spec.name),
    })),
  )
  return (
    <Card title="Actuators">
      <DataTable<(typeof rows)[number]>
        label="Actuators"
        parameter="actuators"
        rows={rows.sort((a, b) => (b.status?.failSafeDevices ?? 0) - (a.status?.failSafeDevices ?? 0))}
        rowKey={toKey}
        empty="No actuators."
        columns={[
          ...listFirstColumns('Actuator', profiles),
          {
            title: 'Model',
            cell: ({ profile, spec }) => (
              <Lines
                note={
                  spec.failSafe
                    ? `fail-safe after ${formatDuration(spec.failSafe.afterSeconds)}`
                    : 'no fail-safe'
                }
              >
                <Link href={toPath('models', { ...toRef(profile), name: spec.model })}>{spec.model}</Link>
              </Lines>
            ),
          },
          { title: 'State', cell: ({ status }) => <State state={getActuatorState(status)} /> },
          ...COLLECTOR_COLUMNS,
          {
            title: 'Devices in fail-safe',
            isNumeric: true,
            cell: ({ status }) => <Alarm count={status?.failSafeDevices} />,
          },
        ]}
      />
    </Card>
  )
}

function getActuatorState(status: NonNullable<Status['actuators']>[number] | undefined): string {
  if (!status?.collectors) return 'Unknown'
  if (status.failSafeDevices > 0) return 'FailSafe'
  return status.failing > 0 ? 'Degraded' : 'Healthy'
}

const COUNTED = [
  [
    'skipped',
    'Dropped readings',
    'Messages, readings and values, including harmless ones such as duplicates.',
  ],
  ['guessed', 'Uncertain readings', 'Stored, although a value or time had to be guessed.'],
  ['ignored', 'Rows not acted on', 'Rows for which an actuator sent nothing.'],
] as const

export function Readings({ profiles }: Props): ReactNode {
  return (
    <Columns>
      {COUNTED.map(([field, title, description]) => {
        const counts = new Map<string, number>()
        for (const [reason, count] of profiles.flatMap(({ status }) => Object.entries(status?.[field] ?? {})))
          counts.set(reason, (counts.get(reason) ?? 0) + count)
        const isShown =
          counts.size > 0 || (field === 'skipped' && profiles.some(({ spec }) => spec.sensors?.length))
        return (
          isShown && (
            <Card
              key={field}
              title={title}
              description={`${description} Counts are updated at least when they double.`}
            >
              <Reasons label={title} counts={Object.fromEntries(counts)} empty="Nothing was dropped." />
            </Card>
          )
        )
      })}
    </Columns>
  )
}
