// The building blocks of a page.
import { Paper, Progress } from '@mantine/core'
import { type ReactNode, useId, useState } from 'react'
import { formatCount, NONE } from '#dashboard/display/format.ts'
import type { Tone } from './state.tsx'

interface CardProps {
  title: string
  description?: ReactNode
  /** Controls beside the title. */
  controls?: ReactNode
  children: ReactNode
}

export function Card({ title, description, controls, children }: CardProps): ReactNode {
  const id = useId()
  return (
    <Paper component="section" withBorder className="card" aria-labelledby={id}>
      <div className="card-header">
        <div>
          <h2 id={id}>{title}</h2>
          {description && <p className="muted">{description}</p>}
        </div>
        {controls && <div className="controls">{controls}</div>}
      </div>
      {children}
    </Paper>
  )
}

/** Places cards side by side if they fit. */
export function Columns({ children }: { children: ReactNode }): ReactNode {
  return <div className="columns">{children}</div>
}

export function Stats({ children }: { children: ReactNode }): ReactNode {
  return <dl className="stats">{children}</dl>
}

interface StatProps {
  label: string
  value: ReactNode
  note?: ReactNode
  tone?: Tone | undefined
}

export function Stat({ label, value, note, tone }: StatProps): ReactNode {
  return (
    <Paper withBorder className="stat">
      <dt>{label}</dt>
      <dd className="stat-value" data-tone={tone}>
        {value}
      </dd>
      {note && <dd className="muted">{note}</dd>}
    </Paper>
  )
}

/** Decorates a count that is also written as text. */
export function Meter({
  value,
  total,
  tone = 'busy',
}: {
  value: number
  total: number
  tone?: Tone
}): ReactNode {
  return (
    <Progress.Root size={6} className="meter" aria-hidden>
      <Progress.Section
        withAria={false}
        value={total > 0 ? (100 * value) / total : 0}
        color={`var(--${tone}-fill)`}
      />
    </Progress.Root>
  )
}

export function Empty({ children }: { children: ReactNode }): ReactNode {
  return <p className="empty">{children}</p>
}

export function EmptyCard({ title, children }: { title: string; children: ReactNode }): ReactNode {
  return (
    <Card title={title}>
      <Empty>{children}</Empty>
    </Card>
  )
}

/** Says what is left out or uncertain. */
export function Notes({ notes }: { notes: readonly (string | undefined | false)[] | undefined }): ReactNode {
  return [...new Set(notes)].filter(Boolean).map((note) => (
    <p key={String(note)} className="note">
      {note}
    </p>
  ))
}

/** Renders its content only while it is open. */
export function Disclosure({ title, children }: { title: string; children: ReactNode }): ReactNode {
  const [isOpen, setOpen] = useState(false)
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {isOpen && children}
    </details>
  )
}

/** A table cell's text with a second, smaller line. */
export function Lines({ children, note }: { children: ReactNode; note?: ReactNode }): ReactNode {
  return (
    <div className="name">
      {children}
      {note && <div className="muted small">{note}</div>}
    </div>
  )
}

export function Message({ children }: { children: ReactNode }): ReactNode {
  return <div className="message">{children}</div>
}

export function OutOf({ value, total }: { value: ReactNode; total: ReactNode }): ReactNode {
  return (
    <>
      {value} <small>of {total}</small>
    </>
  )
}

interface FractionProps {
  label: string
  value: number | undefined
  total: number | undefined
  /** By default, good if the fraction is complete. */
  tone?: Tone
}

export function Fraction({ label, value = 0, total, tone }: FractionProps): ReactNode {
  if (!total) return <Stat label={label} value={NONE} />

  return (
    <Stat
      label={label}
      value={<OutOf value={formatCount(value)} total={formatCount(total)} />}
      note={<Meter value={value} total={total} tone={tone ?? (value < total ? 'warn' : 'good')} />}
    />
  )
}
