// The cards that every object has: its events, conditions and spec.
import type { ReactNode } from 'react'
import type { Condition } from '#crds/common/kubernetes.ts'
import type { EventRow } from '#dashboard/api.ts'
import { formatCount, pluralize } from '#dashboard/display/format.ts'
import { DataTable, PlainTable, Scroller } from './data-table.tsx'
import { Card, Disclosure, Lines, Message, Notes } from './layout.tsx'
import { State } from './state.tsx'
import { Age } from './time.tsx'

export function Events({ events, omittedEvents }: { events: EventRow[]; omittedEvents: number }): ReactNode {
  return (
    <Card
      title="Events"
      description={events.length === 0 && 'None recently. Kubernetes usually keeps them for an hour.'}
    >
      <DataTable
        label="Events"
        rows={events}
        rowKey={(_, index) => String(index)}
        size={6}
        columns={[
          { title: 'Last seen', cell: ({ time }) => <Age time={time} /> },
          { title: 'Type', cell: ({ type }) => <State state={type} /> },
          {
            title: 'Reason',
            cell: ({ reason, count }) => (
              <Lines note={count > 1 && `${formatCount(count)} times`}>{reason}</Lines>
            ),
          },
          { title: 'Message', cell: ({ message }) => <Message>{message}</Message> },
        ]}
      />
      <Notes notes={[omittedEvents > 0 && `Not shown: ${pluralize(omittedEvents, 'older event')}.`]} />
    </Card>
  )
}

export function Details({
  spec,
  conditions = [],
}: {
  spec: unknown
  conditions?: Condition[] | undefined
}): ReactNode {
  return (
    <Card title="Details">
      {conditions.length > 0 && (
        <Disclosure title={`Conditions (${conditions.length})`}>
          <PlainTable
            label="Conditions"
            rows={conditions}
            rowKey={({ type }) => type}
            columns={[
              { title: 'Type', cell: ({ type }) => type },
              { title: 'Status', cell: ({ status }) => status },
              { title: 'Reason', cell: ({ reason }) => reason },
              { title: 'Changed', cell: ({ lastTransitionTime }) => <Age time={lastTransitionTime} /> },
              { title: 'Message', cell: ({ message }) => <Message>{message}</Message> },
            ]}
          />
        </Disclosure>
      )}
      <Disclosure title="Spec">
        <Scroller label="Spec">
          <pre>{JSON.stringify(spec, undefined, 2)}</pre>
        </Scroller>
      </Disclosure>
    </Card>
  )
}
