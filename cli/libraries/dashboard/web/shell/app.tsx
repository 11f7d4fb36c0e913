// The shell around the pages, and their routes.
import { type ReactNode, useEffect, useRef } from 'react'
import { Route, Switch, useLocation } from 'wouter'
import { type Notice, ROUTES, type Session } from '#dashboard/api.ts'
import { Campaign } from '../campaign/campaign.tsx'
import { Compare } from '../compare/compare.tsx'
import type { Tone } from '../components/state.tsx'
import { NowProvider } from '../components/time.tsx'
import { IsFolder } from '../data/is-folder.ts'
import { useDocument } from '../data/use-document.ts'
import { Devices } from '../devices/devices.tsx'
import { Profile } from '../devices/profile.tsx'
import { Model } from '../model/model.tsx'
import { Overview } from '../overview/overview.tsx'
import { Header } from './header.tsx'
import { BackToOverview, Banner, Blank, ErrorBoundary } from './page.tsx'

const NOTICE_TONES: Record<Notice['type'], Tone> = { Stale: 'warn', Missing: 'neutral', Info: 'busy' }

export function App({ clock }: { clock: () => number }): ReactNode {
  const session = useDocument<Session>(ROUTES.session)
  const { document, problem } = session
  const [path] = useLocation()
  const main = useRef<HTMLElement>(null)
  const shownPath = useRef(path)
  // Do what a browser does when it loads a page: start at the top, also for the keyboard and screen readers.
  useEffect(() => {
    if (shownPath.current === path) return
    shownPath.current = path
    main.current?.focus({ preventScroll: true })
    scrollTo(0, 0)
  }, [path])
  return (
    <NowProvider clock={clock} virtualNow={document?.virtualNow}>
      <a className="skip" href="#main">
        Skip to content
      </a>
      <Header session={session} />
      <main id="main" ref={main} tabIndex={-1}>
        {document && problem && (
          <Banner tone="bad" title="Disconnected: this page shows the last known state.">
            {problem.message}
          </Banner>
        )}
        {document?.notices.map(({ id, type, message }) => (
          <Banner key={id} tone={NOTICE_TONES[type]}>
            {message}
          </Banner>
        ))}
        <ErrorBoundary key={path}>
          <IsFolder value={document?.mode === 'folder'}>
            <Routes />
          </IsFolder>
        </ErrorBoundary>
      </main>
      <footer className="muted small">{document && `Tributary ${document.version}`}</footer>
    </NowProvider>
  )
}

function Routes(): ReactNode {
  return (
    <Switch>
      <Route path="/" component={Overview} />
      <Route path="/campaigns/:namespace/:name">
        {({ namespace, name }) => <Campaign target={{ kind: 'campaigns', namespace, name }} />}
      </Route>
      <Route path="/records/:namespace/:name">
        {({ namespace, name }) => <Campaign target={{ kind: 'records', namespace, name }} />}
      </Route>
      <Route path="/models/:namespace/:name">{(target) => <Model target={target} />}</Route>
      <Route path="/devices" component={Devices} />
      <Route path="/devices/:namespace/:name">{(target) => <Profile target={target} />}</Route>
      <Route path="/compare" component={Compare} />
      <Route>
        <Blank title="Not found">
          <p>The dashboard has no page at this address.</p>
          <BackToOverview />
        </Blank>
      </Route>
    </Switch>
  )
}
