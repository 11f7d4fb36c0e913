// The bar at the top of every page.
import { Button, useComputedColorScheme, useMantineColorScheme } from '@mantine/core'
import type { ReactNode } from 'react'
import { Link, useLocation } from 'wouter'
import type { Session } from '#dashboard/api.ts'
import { State } from '../components/state.tsx'
import type { Live } from '../data/use-document.ts'

const LINKS = [
  ['/', 'Overview'],
  ['/devices', 'Devices'],
  ['/compare', 'Compare'],
] as const

const MODES: Record<Session['mode'], string> = {
  cluster: 'Cluster',
  run: 'Local run',
  simulation: 'Simulation',
  folder: 'Kept runs',
}

export function Header({ session }: { session: Live<Session> }): ReactNode {
  const [path] = useLocation()
  const { document } = session
  const source = document && [document.title, document.namespace].filter(Boolean).join(' / ')
  return (
    <header className="top">
      <div>
        <span className="brand">
          <svg viewBox="0 0 24 24" aria-hidden>
            <path d="M4 6c7 0 5 6 11 6M4 18c7 0 5-6 11-6M4 12h16" />
          </svg>
          Tributary
        </span>
        <nav aria-label="Main">
          {LINKS.filter(([href]) => href !== '/devices' || document?.mode !== 'folder').map(
            ([href, title]) => (
              <Link key={href} href={href} aria-current={path === href ? 'page' : undefined}>
                {title}
              </Link>
            ),
          )}
        </nav>
        {document && (
          <span className="source" title={source}>
            {MODES[document.mode]} <b>{source}</b>
          </span>
        )}
        <div className="controls">
          <Connection session={session} />
          <ThemeButton />
        </div>
      </div>
    </header>
  )
}

function Connection({ session: { document, problem } }: { session: Live<Session> }): ReactNode {
  if (problem) return <State state="Offline" tone="bad" />
  if (!document) return <State state="Connecting" />
  const isStale = document.notices.some(({ type }) => type === 'Stale')
  return isStale ? <State state="Stale" tone="warn" /> : <State state="Connected" />
}

function ThemeButton(): ReactNode {
  // Otherwise Mantine would insert a style element, which the content security policy forbids.
  const { setColorScheme } = useMantineColorScheme({ keepTransitions: true })
  const other =
    useComputedColorScheme('light', { getInitialValueInEffect: false }) === 'dark' ? 'light' : 'dark'
  // Choosing the system's theme means following the system again.
  const toggle = (): void =>
    setColorScheme(matchMedia(`(prefers-color-scheme: ${other})`).matches ? 'auto' : other)
  const label = `Switch to the ${other} theme`
  return (
    <Button variant="default" size="compact-sm" aria-label={label} title={label} onClick={toggle}>
      <span className="theme-icon" />
    </Button>
  )
}
