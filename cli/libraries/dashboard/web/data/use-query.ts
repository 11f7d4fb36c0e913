// State that lives in the address's query, so that a view can be bookmarked and survives a reload.
import { navigate, useLocationProperty } from 'wouter/use-browser-location'

/** An empty string removes a parameter. */
export function setQuery(changes: Record<string, string | readonly string[]>): void {
  const query = new URLSearchParams(location.search)
  for (const [name, values] of Object.entries(changes)) {
    query.delete(name)
    for (const value of [values].flat()) if (value !== '') query.append(name, value)
  }
  const search = query.size > 0 ? `?${query.toString().replaceAll('%2F', '/')}` : ''
  // Replacing keeps Back for leaving the page, instead of undoing each keystroke.
  navigate(location.pathname + search, { replace: true })
}

/** Empty if the parameter is absent. */
export function useQuery(name: string): string {
  return useLocationProperty(() => new URLSearchParams(location.search).get(name) ?? '')
}

export function useWholeQuery(): URLSearchParams {
  return new URLSearchParams(useLocationProperty(() => location.search))
}

/** From 1. */
export function usePageNumber(name: string): number {
  const page = Number(useQuery(name))
  return Number.isSafeInteger(page) && page > 0 ? page : 1
}
