// LRU helper for per-device maps, which are ordered from least to most recently seen.

/** Returns the entry, creating it if needed, and marks it most recent. A full map evicts its least recent entry. */
export function lastHeard<Known>(
  devices: Map<string, Known>,
  name: string,
  { most, begin }: { readonly most: number; readonly begin: () => Known },
): Known {
  const known = devices.get(name) ?? begin()
  devices.delete(name)
  const [longestSilent] = devices.keys()
  if (longestSilent !== undefined && devices.size >= most) devices.delete(longestSilent)
  devices.set(name, known)
  return known
}
