// Shows the phases of objects and the states of nodes. A state is always written out; its color only repeats it.
import { Badge, Progress } from '@mantine/core'
import type { ReactNode } from 'react'
import { formatCount, toWords } from '#dashboard/display/format.ts'
import { sum } from '#util/sum.ts'

export type Tone = 'good' | 'busy' | 'warn' | 'bad' | 'neutral'

const STATES_BY_TONE: Record<Exclude<Tone, 'neutral'>, string> = {
  good: 'Completed Ready Serving Uploaded Finished Passed Stable Connected Delivered Done Healthy',
  busy: 'Training Evaluating Surveying Merging Publishing Collecting RollingOut Admitting Running Info',
  warn: 'Waiting Paused Held RollingBack RolledBack Recovering NotConnected AwaitingPush Warning Drifted',
  bad: 'Failed Refused Degraded Unreachable NodeUnreachable Disconnected FailSafe Rejected Lost Critical',
}
const TONES = new Map(
  Object.entries(STATES_BY_TONE).flatMap(([tone, states]) =>
    states.split(' ').map((state) => [state, tone as Tone] as const),
  ),
)

const LABELS = new Map([
  ['Unreachable', 'Cut off'],
  ['NodeUnreachable', 'Cut off'],
  ['Disconnected', 'Cut off'],
  ['FailSafe', 'Fail-safe'],
])

export function getTone(state: string): Tone {
  return TONES.get(state) ?? 'neutral'
}

export function getStateLabel(state: string): string {
  return LABELS.get(state) ?? toWords(state)
}

export function State({ state, tone }: { state: string; tone?: Tone | undefined }): ReactNode {
  return (
    <Badge component="span" className="state" data-tone={tone ?? getTone(state)}>
      {getStateLabel(state)}
    </Badge>
  )
}

export interface Share {
  label: string
  count: number
  tone: Tone
}

/** The hub's order varies from zone to zone. */
const SHARE_ORDER: Tone[] = ['good', 'busy', 'neutral', 'warn', 'bad']

export function toShares(states: Record<string, number>, tones: Record<string, Tone> = {}): Share[] {
  return Object.entries(states)
    .map(([state, count]) => ({
      label: getStateLabel(state).toLowerCase(),
      count,
      tone: tones[state] ?? getTone(state),
    }))
    .sort(
      (a, b) => SHARE_ORDER.indexOf(a.tone) - SHARE_ORDER.indexOf(b.tone) || a.label.localeCompare(b.label),
    )
}

/** A bar divided among groups of nodes, with their counts. */
export function ShareBar({ shares }: { shares: readonly Share[] }): ReactNode {
  const total = sum(shares.map(({ count }) => count))
  return (
    <div className="shares">
      <Progress.Root size={8} aria-hidden>
        {shares.map(({ label, count, tone }) => (
          <Progress.Section
            key={label}
            withAria={false}
            value={(100 * count) / total}
            color={`var(--${tone}-fill)`}
          />
        ))}
      </Progress.Root>
      <ul>
        {shares.map(({ label, count, tone }) => (
          <li key={label} data-tone={tone}>
            <b>{formatCount(count)}</b> {label}
          </li>
        ))}
      </ul>
    </div>
  )
}

/** A count that should be zero. */
export function Alarm({ count, tone = 'bad' }: { count: number | undefined; tone?: Tone }): ReactNode {
  return count ? <State state={formatCount(count)} tone={tone} /> : formatCount(count)
}
