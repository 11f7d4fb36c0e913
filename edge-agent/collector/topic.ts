// Parses a sensor's topic template into an MQTT filter and the positions of its placeholders.

export interface Topic {
  /** The subscription filter sent to the broker. */
  readonly filter: string
  /** Zero-based indexes of the levels that name the device, the property and a frame's label. */
  readonly device: number | undefined
  readonly property: number | undefined
  readonly label?: number | undefined
}

/** `text` may have {device}, {property} and {node}. {label} is literal text unless `hasLabel` is set. */
export function parseTopicTemplate(text: string, node: string, { hasLabel = false } = {}): Topic {
  const levels = text.split('/')
  const findLevel = (word: string) => {
    const index = stripShareGroup(levels).indexOf(word)
    return index < 0 ? undefined : index
  }
  return {
    filter: levels
      .map((level) => (hasLabel && level === '{label}' ? '+' : toFilterLevel(level, node)))
      .join('/'),
    device: findLevel('{device}'),
    property: findLevel('{property}'),
    ...(hasLabel && { label: findLevel('{label}') }),
  }
}

export function matchesFilter(filter: string, topic: string): boolean {
  const filterLevels = stripShareGroup(filter.split('/'))
  const levels = topic.split('/')
  const isOpenEnded = filterLevels.at(-1) === '#'
  const fixed = isOpenEnded ? filterLevels.slice(0, -1) : filterLevels
  if (isOpenEnded ? levels.length < fixed.length : levels.length !== fixed.length) return false
  return fixed.every((level, index) => level === '+' || level === levels[index])
}

/** Messages of a shared subscription arrive without $share/GROUP (MQTT 5, section 4.8.2). */
function stripShareGroup(levels: readonly string[]): readonly string[] {
  return levels[0] === '$share' ? levels.slice(2) : levels
}

function toFilterLevel(level: string, node: string): string {
  if (level === '{node}') return node
  return level === '{device}' || level === '{property}' ? '+' : level
}
