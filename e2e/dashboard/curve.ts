// Reads the learning curve of a campaign's page through its accessible name, because the drawing is a canvas.
import type { Locator, Page } from 'playwright-core'

export function getCurve(page: Page): Locator {
  return page.getByRole('region', { name: 'Learning curve' }).locator('canvas')
}

/** Includes the value before round 1, if there is one. */
export async function countCurveValues(page: Page): Promise<number> {
  const curve = getCurve(page)
  const name = (await curve.count()) > 0 ? await curve.getAttribute('aria-label') : ''
  return Number(/Model: (\d+) value/.exec(name ?? '')?.[1] ?? 0)
}
