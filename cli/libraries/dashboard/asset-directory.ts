// Locates the built pages. This file is at the top of dashboard/, so the path also holds beside the CLI's bundle.
import { fileURLToPath } from 'node:url'

/** Has main.js and main.css for the dashboard, report.js and verdict.css for the HTML report, and charts.js for both. */
export const ASSET_DIRECTORY = fileURLToPath(new URL('./assets', import.meta.url))
