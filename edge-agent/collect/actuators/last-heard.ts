// What is known of each device, in a map whose last entry is the device that was heard last.

/** The device's entry, begun if it has none. When there is no room for it, the device that was silent for longest is forgotten. */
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
