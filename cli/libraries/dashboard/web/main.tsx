// Starts the dashboard in the browser.
import './styles/index.css'
import { MantineProvider } from '@mantine/core'
import { createRoot } from 'react-dom/client'
import { createClient } from './data/client.ts'
import { createTokenStore } from './data/token.ts'
import { ClientContext } from './data/use-document.ts'
import { App } from './shell/app.tsx'

const root = document.getElementById('root')
if (!root) throw new Error('the page has no element with the ID root')

// The theme is in styles/, because the content security policy forbids the style elements that Mantine would insert.
createRoot(root).render(
  <MantineProvider defaultColorScheme="auto" withCssVariables={false} withGlobalClasses={false}>
    <ClientContext value={createClient(createTokenStore())}>
      <App clock={Date.now} />
    </ClientContext>
  </MantineProvider>,
)
