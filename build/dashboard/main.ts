// Builds the dashboard's pages for a checkout. `make deps` runs this.
import { ASSET_DIRECTORY } from '#dashboard/asset-directory.ts'
import { buildAssets } from './assets.ts'

await buildAssets(ASSET_DIRECTORY)
