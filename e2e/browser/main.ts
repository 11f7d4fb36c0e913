// Installs the browser used by tests, unless it is already installed.
import { silentProgress } from '#build/common/progress.ts'
import { ensureChromium } from './install.ts'

await ensureChromium(silentProgress)
