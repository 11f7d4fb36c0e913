// Checks that apply to any page. The scripts are strings, because this code is compiled without the DOM's types.
import axe from 'axe-core'
import type { Page } from 'playwright-core'

/** Runs all default rules of axe (WCAG 2 A and AA, and best practices). Returns one line per failing element. */
export async function findAxeViolations(page: Page): Promise<string[]> {
  // evaluate() is exempt from the page's content security policy; a script element would not be.
  if (!(await page.evaluate<boolean>('"axe" in window'))) await page.evaluate(axe.source)
  const violations = await page.evaluate<axe.Result[]>(
    'axe.run({ resultTypes: ["violations"], preload: false }).then((result) => result.violations)',
  )
  return violations.flatMap(({ id, nodes }) =>
    nodes.map((node) => `${id}: ${node.html.slice(0, 200)}: ${node.failureSummary ?? ''}`),
  )
}

/** Pixels by which the page is wider than the window; 0 if it does not scroll horizontally. */
export async function measureOverflow(page: Page): Promise<number> {
  return page.evaluate<number>('document.documentElement.scrollWidth - document.documentElement.clientWidth')
}
