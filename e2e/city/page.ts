// Finds and reads the city's page.
import type { Page } from 'playwright-core'
import type { ProcessGroup } from '#cli/testing/process-group.ts'
import { waitFor } from '#e2e/cluster/wait.ts'

/** Waits for the first group of `pattern` in the output. Default: the page's address. */
export function waitForAddress(process: ProcessGroup, pattern = /The city is at (\S+)\s/): Promise<string> {
  return waitFor({ what: `the output ${pattern.source}`, timeoutMs: 360_000 }, () => {
    const address = pattern.exec(process.output)?.[1]
    if (address === undefined) throw new Error(process.output + process.errors)
    return Promise.resolve(address)
  })
}

export async function readCard(page: Page, name: string): Promise<string> {
  const text = await page.getByRole('region', { name, exact: true }).innerText()
  return text.replaceAll(/\s+/g, ' ').trim()
}
