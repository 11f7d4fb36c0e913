// Writes the README's picture: the verdict page of a campaign folder's last run.
// node build/dashboard/picture.ts FOLDER [FILE]
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import sharp from 'sharp'
import { ASSET_DIRECTORY } from '#dashboard/asset-directory.ts'
import { startDashboard } from '#dashboard/server/http/server.ts'
import { createFolderSource } from '#dashboard/server/sources/folder.ts'
import { launchChromium, openTab } from '#e2e/browser/chromium.ts'
import { readRuns } from '#local/runs/store.ts'
import { checkoutFolder } from '../common/paths.ts'
import { buildAssets } from './assets.ts'

const MAX_BYTES = 150_000
const WIDTH = 1040
const MARGIN = 16

const [folder, file = join(checkoutFolder, 'docs/verdict.png')] = process.argv.slice(2)
if (folder === undefined) throw new Error('usage: node build/dashboard/picture.ts FOLDER [FILE]')
const runs = await readRuns(folder)
const [{ record, verdict } = {}] = runs.sources
if (!record || !verdict || verdict.notCompared)
  throw new Error(`the last run of ${folder} has no verdict; run \`tributary run ${folder}\` first`)

await buildAssets(ASSET_DIRECTORY)
await using dashboard = await startDashboard({ port: 0 })
// The folder's path would differ from machine to machine.
dashboard.show(createFolderSource(record.spec.campaign.name, runs))
const url = new URL(dashboard.url)
url.pathname = `/records/${record.metadata.namespace ?? ''}/${record.metadata.name}`
await using browser = await launchChromium()
await using tab = await openTab(browser, url.href, {
  viewport: { width: WIDTH, height: 1200 },
  deviceScaleFactor: 2,
})
const card = await tab.page.getByRole('region', { name: 'Did federating help?' }).boundingBox()
const height = (card ? card.y + card.height : 0) + MARGIN
const screenshot = await tab.page.screenshot({ clip: { x: 0, y: 0, width: WIDTH, height } })
const picture = await sharp(screenshot).png({ palette: true, dither: 0 }).toBuffer()
if (picture.length > MAX_BYTES)
  throw new Error(`the picture has ${picture.length} bytes; the limit is ${MAX_BYTES}`)
await writeFile(file, picture)
process.stdout.write(`${file}: ${picture.length} bytes\n`)
