// Serves the built pages. They are the same for every user and hold no data, so they need no token. No part of a
// request becomes a file path.
import { access, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Hono } from 'hono'

export const ASSETS = { 'charts.js': 'text/javascript', 'main.js': 'text/javascript', 'main.css': 'text/css' }

const INDEX = `<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8" />
    <meta name="viewport" content="width=device-width, initial-scale=1" />
    <meta name="color-scheme" content="light dark" />
    <title>Tributary</title>
    <link rel="icon" href="data:," />
    <link rel="stylesheet" href="/assets/main.css" />
    <script defer src="/assets/charts.js"></script>
    <script defer src="/assets/main.js"></script>
  </head>
  <body>
    <div id="root"></div>
    <noscript>The dashboard needs JavaScript.</noscript>
  </body>
</html>
`

export async function requireAssets(directory: string): Promise<void> {
  for (const name of Object.keys(ASSETS)) {
    await access(join(directory, name)).catch((cause: unknown) => {
      const remedy = 'install the npm package of a release or, in a checkout, run `make deps`'
      throw new Error(`the dashboard's pages are not built (${directory} has no ${name}); ${remedy}`, {
        cause,
      })
    })
  }
}

export function createAssetRoutes(directory: string): Hono {
  const routes = new Hono()
  for (const [name, type] of Object.entries(ASSETS)) {
    routes.get(`/assets/${name}`, async (context) =>
      context.body(await readFile(join(directory, name), 'utf8'), 200, {
        'Content-Type': `${type}; charset=utf-8`,
      }),
    )
  }
  routes.get('/assets/*', (context) => context.text('Not found', 404))
  // The pages route in the browser, so a reload or a link may ask for any path.
  routes.get('*', (context) => context.html(INDEX))
  return routes
}
