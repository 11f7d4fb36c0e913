// Answers whether federating helped. Without nodes that trained alone, it compares the result with baseline and start.
import { Table } from '@mantine/core'
import type { ReactNode } from 'react'
import { createVerdictView, type VerdictView } from '#dashboard/display/verdict.ts'
import type { FederationVerdict } from '#insights/verdict/verdict.ts'
import { Scroller } from '../components/data-table.tsx'
import { Card, Lines, Notes } from '../components/layout.tsx'
import { State } from '../components/state.tsx'

export function VerdictCard({ verdict }: { verdict: FederationVerdict }): ReactNode {
  const view = createVerdictView(verdict)
  return (
    <Card title={view.title} description={view.caption}>
      <p className="verdict-sentence">{view.sentence}</p>
      {view.further && <p className="verdict-further">{view.further}</p>}
      <dl className="verdict-scores">
        {view.scores.map(({ kind, label, value, note }) => (
          <div key={kind} data-kind={kind}>
            <dt>{label}</dt>
            <dd className="stat-value">{value}</dd>
            <dd className="muted">{note}</dd>
          </div>
        ))}
      </dl>
      {view.rows.length > 0 && <Nodes {...view} />}
      <Notes notes={view.notes} />
    </Card>
  )
}

function Nodes({ header, rows }: VerdictView): ReactNode {
  return (
    <Scroller label="Scores by node">
      <Table aria-label="Scores by node" verticalSpacing={8} className="verdict-table">
        <thead>
          <Table.Tr>
            <Table.Th scope="col">Node</Table.Th>
            <Table.Th scope="col">Federating</Table.Th>
            <Table.Td className="verdict-plot" aria-hidden>
              <div>
                <span>← worse</span>
                <span>better →</span>
              </div>
            </Table.Td>
            {header.map((title) => (
              <Table.Th key={title} scope="col" data-numeric>
                {title}
              </Table.Th>
            ))}
          </Table.Tr>
        </thead>
        <tbody>
          {rows.map(({ name, isLead, cells, badge, shapes }, row) => (
            <Table.Tr key={row} data-lead={isLead || undefined}>
              <Table.Th scope="row">
                <Lines>{name}</Lines>
              </Table.Th>
              <Table.Td>{badge && <State state={badge.text} tone={badge.tone} />}</Table.Td>
              <Table.Td className="verdict-plot" aria-hidden>
                <svg>
                  {shapes.map(({ tag: Tag, kind, attributes }) => (
                    <Tag key={kind} data-kind={kind} {...attributes} />
                  ))}
                </svg>
              </Table.Td>
              {cells.map((cell, column) => (
                <Table.Td key={column} data-numeric>
                  {cell}
                </Table.Td>
              ))}
            </Table.Tr>
          ))}
        </tbody>
      </Table>
    </Scroller>
  )
}
