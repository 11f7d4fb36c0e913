// The frame of a page: its heading, and what it shows while its document is missing or out of date.
import { Alert, Button, Paper, Skeleton } from '@mantine/core'
import { Component, type ReactNode, useEffect } from 'react'
import { Link } from 'wouter'
import type { Problem } from '../data/client.ts'
import type { Live } from '../data/use-document.ts'
import type { Tone } from '../components/state.tsx'

interface HeaderProps {
  title: string
  /** A line above the title, such as the kind and namespace. */
  context?: string
  state?: ReactNode
  /** Facts below the title. */
  facts?: ReactNode[]
  actions?: ReactNode
}

export function PageHeader({ title, context, state, facts = [], actions }: HeaderProps): ReactNode {
  useTitle(title)
  return (
    <div className="page-header">
      <div>
        {context && <p className="context">{context}</p>}
        <div className="page-title">
          <h1>{title}</h1>
          {state}
        </div>
        <ul className="facts">{facts.map((fact, index) => fact && <li key={index}>{fact}</li>)}</ul>
      </div>
      {actions && <div className="controls">{actions}</div>}
    </div>
  )
}

function useTitle(title: string): void {
  useEffect(() => {
    document.title = `${title} · Tributary`
  }, [title])
}

export function Banner({
  tone,
  title,
  children,
}: {
  tone: Tone
  title?: string
  children: ReactNode
}): ReactNode {
  return (
    <Alert className="banner" data-tone={tone} role={tone === 'bad' ? 'alert' : 'status'}>
      {title && <b>{title} </b>}
      {children}
    </Alert>
  )
}

/** Replaces a whole page. */
export function Blank({ title, children }: { title: string; children: ReactNode }): ReactNode {
  useTitle(title)
  return (
    <Paper withBorder className="blank">
      <h1>{title}</h1>
      {children}
    </Paper>
  )
}

export function BackToOverview(): ReactNode {
  return (
    <Button component={Link} href="/" variant="default">
      Go to the overview
    </Button>
  )
}

const TITLES: Record<Problem['reason'], string> = {
  Unauthorized: 'This link has no valid token',
  Forbidden: 'You do not have access',
  NotFound: 'Not found',
  Invalid: 'This address is not valid',
  Loading: 'Loading',
  Changed: 'The object has changed',
  Unavailable: 'Cannot load this page',
  Disconnected: 'Disconnected',
}

function ProblemPage({ problem: { reason, message } }: { problem: Problem }): ReactNode {
  const isAboutObject = reason === 'NotFound' || reason === 'Forbidden' || reason === 'Invalid'
  return (
    <Blank title={TITLES[reason]}>
      <p role="alert">{message}</p>
      {isAboutObject ? <BackToOverview /> : <p className="muted">This page retries by itself.</p>}
    </Blank>
  )
}

export function Loading({ height }: { height: number }): ReactNode {
  return <Skeleton role="status" aria-label="Loading" height={height} />
}

export function Page<T>({
  live,
  children,
}: {
  live: Live<T>
  children: (document: T) => ReactNode
}): ReactNode {
  const { document, problem } = live
  if (document !== undefined) {
    return (
      <>
        {problem?.reason === 'Unavailable' && (
          <Banner tone="warn" title="This page may be out of date.">
            {problem.message}
          </Banner>
        )}
        {children(document)}
      </>
    )
  }
  if (problem && problem.reason !== 'Loading') return <ProblemPage problem={problem} />
  return (
    <>
      <PageHeader title="Loading…" facts={[problem?.message]} />
      <Loading height={96} />
      <Skeleton height={320} />
    </>
  )
}

/** Without this, an object of an unexpected shape would leave the whole window empty. */
export class ErrorBoundary extends Component<{ children: ReactNode }, { error?: string }> {
  override state: { error?: string } = {}

  static getDerivedStateFromError(error: unknown): { error: string } {
    return { error: String(error) }
  }

  override render(): ReactNode {
    if (this.state.error === undefined) return this.props.children
    return (
      <Blank title="Cannot show this page">
        <p role="alert">{this.state.error}</p>
        <Button onClick={() => location.reload()}>Reload</Button>
      </Blank>
    )
  }
}
