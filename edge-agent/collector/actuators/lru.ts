// LRU helper for per-device maps, which are ordered from least to most recently seen.

/** Returns the entry, creating it if needed, and marks it most recent. A full map evicts its least recent entry. */
export function touchLruEntry<Entry>(
  devices: Map<string, Entry>,
  name: string,
  { capacity, create }: { readonly capacity: number; readonly create: () => Entry },
): Entry {
  const entry = devices.get(name) ?? create()
  devices.delete(name)
  const [oldest] = devices.keys()
  if (oldest !== undefined && devices.size >= capacity) devices.delete(oldest)
  devices.set(name, entry)
  return entry
}
