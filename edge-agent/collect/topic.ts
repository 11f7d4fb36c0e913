// What the topic of a sensor subscribes to, and which levels of a message's topic have a meaning.

export interface Topic {
  /** For the broker. */
  readonly filter: string
  /** Places of the levels that name the device and the property, counted from 0. */
  readonly device: number | undefined
  readonly property: number | undefined
}

/** @param text as in a DeviceProfile, with {device}, {property} and {node} */
export function topicOf(text: string, node: string): Topic {
  const levels = text.split('/')
  const placeOf = (word: string) => {
    const place = levels.indexOf(word)
    return place < 0 ? undefined : place
  }
  return {
    filter: levels.map((level) => filterOf(level, node)).join('/'),
    device: placeOf('{device}'),
    property: placeOf('{property}'),
  }
}

function filterOf(level: string, node: string): string {
  if (level === '{node}') return node
  return level === '{device}' || level === '{property}' ? '+' : level
}
