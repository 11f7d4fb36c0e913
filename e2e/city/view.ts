// Reads what the city's application sends to its page.
import { waitFor } from '#e2e/cluster/wait.ts'
import type { DistrictView, View } from '../../examples/city/app/view.ts'

export async function readView(url: string): Promise<View> {
  const response = await fetch(`${url}events?from=A0&to=E4`, { signal: AbortSignal.timeout(30_000) })
  let text = ''
  for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk
    if (text.includes('\n\n')) break
  }
  return JSON.parse(text.slice('data: '.length, text.indexOf('\n\n'))) as View
}

export function waitForView(
  url: string,
  wait: { what: string; timeoutMs: number },
  isDone: (view: View) => boolean,
): Promise<View> {
  return waitFor({ ...wait, intervalMs: 500 }, async () => {
    const view = await readView(url)
    if (isDone(view)) return view
    throw new Error(view.problem ?? view.districts.map(({ name, state }) => `${name} ${state}`).join(', '))
  })
}

export function waitForDistricts(url: string, state: DistrictView['state']): Promise<View> {
  const wait = { what: `every district to be ${state}`, timeoutMs: 300_000 }
  return waitForView(url, wait, ({ districts }) => districts.every((district) => district.state === state))
}
