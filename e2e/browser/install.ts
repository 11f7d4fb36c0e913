// Installs Debian's Chromium, and a font for it, unless they are already installed.
import type { Progress } from '#build/common/progress.ts'
import { ensurePackages } from '#build/common/system-packages.ts'

export const CHROMIUM = '/usr/bin/chromium'

const PACKAGES = [
  { file: CHROMIUM, package: 'chromium' },
  // Without a font, text has no width, and layout checks would pass for any page.
  { file: '/usr/share/fonts/truetype/liberation', package: 'fonts-liberation' },
]

export async function ensureChromium(progress: Progress): Promise<void> {
  await ensurePackages(PACKAGES, progress)
}
