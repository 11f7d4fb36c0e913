// Installs Debian's Chromium, and a font for it, unless they are already installed.
import type { Progress } from '#build/common/progress.ts'
import { ensurePackages } from '#build/common/system-packages.ts'

/** The full browser draws its own window even when headless, which doubles the CPU time of a test. */
export const CHROMIUM = '/usr/bin/chromium-headless-shell'

const PACKAGES = [
  { file: CHROMIUM, package: 'chromium-headless-shell' },
  // Without a font, text has no width, and layout checks would pass for any page.
  { file: '/usr/share/fonts/truetype/liberation', package: 'fonts-liberation' },
]

export async function ensureChromium(progress: Progress): Promise<void> {
  await ensurePackages(PACKAGES, progress)
}
