// Preloaded module that makes Date.now() start at a given time, so that recorded deadlines have not expired. Usage:
// `clock-at.ts?unixMs=<time>`
export function clockAt(unixMs: number): URL {
  return new URL(`?unixMs=${unixMs}`, import.meta.url)
}

const unixMs = new URL(import.meta.url).searchParams.get('unixMs')
if (unixMs !== null) {
  const now = Date.now.bind(Date)
  const behindMs = now() - Number(unixMs)
  Date.now = () => now() - behindMs
}
