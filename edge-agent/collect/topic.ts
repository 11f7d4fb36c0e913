// Parses a sensor's topic template into an MQTT filter and the positions of its placeholders.

export interface Topic {
  /** The subscription filter sent to the broker. */
  readonly filter: string
  /** Zero-based indexes of the levels that name the device and the property. */
  readonly device: number | undefined
  readonly property: number | undefined
}

/** @param text topic template from a DeviceProfile, with {device}, {property} and {node} */
export function topicOf(text: string, node: string): Topic {
  const levels = text.split('/')
  const placeOf = (word: string) => {
    const place = withoutGroup(levels).indexOf(word)
    return place < 0 ? undefined : place
  }
  return {
    filter: levels.map((level) => filterOf(level, node)).join('/'),
    device: placeOf('{device}'),
    property: placeOf('{property}'),
  }
}

/** Whether a subscription to the filter receives messages of the topic. */
export function matchesFilter(filter: string, topic: string): boolean {
  const [wanted, levels] = [withoutGroup(filter.split('/')), topic.split('/')]
  const isOpenEnded = wanted.at(-1) === '#'
  const fixed = isOpenEnded ? wanted.slice(0, -1) : wanted
  if (isOpenEnded ? levels.length < fixed.length : levels.length !== fixed.length) return false
  return fixed.every((level, place) => level === '+' || level === levels[place])
}

/** Messages of a shared subscription arrive without $share/GROUP (MQTT 5, section 4.8.2). */
function withoutGroup(levels: readonly string[]): readonly string[] {
  return levels[0] === '$share' ? levels.slice(2) : levels
}

function filterOf(level: string, node: string): string {
  if (level === '{node}') return node
  return level === '{device}' || level === '{property}' ? '+' : level
}
