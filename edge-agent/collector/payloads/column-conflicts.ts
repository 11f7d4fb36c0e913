// Warns when a sensor stores different quantities in one column. Only the user knows which one is intended.
import { createHash } from 'node:crypto'

import { LruMap } from '#util/lru-map.ts'
import type { Property } from '../configuration.ts'
import { getField } from './fields.ts'
import type { Entry, Origin } from './decoder.ts'

/** Keys that name a list entry in EdgeX, SenML and most other JSON formats. */
const NAME_KEYS = ['resourceName', 'n', 'name']
/** Captures a field path up to its last numeric index. */
const INDEXED = /^((?:.*\.)?\d+)\./
/** Home Assistant and ESPHome publish every entity to a topic of this form. */
const ENTITY_TOPIC = 'sensor/{device}/state'

export class ColumnConflictDetector {
  /** Last origin id, keyed by property and device. */
  readonly #origins = new LruMap<string>()
  readonly #hasEntityTopic: boolean
  /** Records whether entity names contain the property's name. Has both values if only some names do. */
  readonly #entityKinds = new Set<boolean>()

  constructor(topic: string) {
    this.#hasEntityTopic = topic.endsWith(ENTITY_TOPIC)
  }

  /** Call for each accepted value. The returned warning never quotes the message. */
  check(property: Property, device: string, entry: Entry): string | undefined {
    const conflict = this.#checkEntity(property, device) ?? this.#checkOrigin(property, device, entry)
    return conflict && `property ${property.name} receives values from ${conflict}`
  }

  #checkEntity({ name }: Property, device: string): string | undefined {
    if (!this.#hasEntityTopic) return undefined
    this.#entityKinds.add(device.toLowerCase().includes(name.toLowerCase()))
    return this.#entityKinds.size > 1
      ? 'entities that seem to measure different quantities: put {property} in place of {device} in the topic, and the entity in field'
      : undefined
  }

  #checkOrigin(property: Property, device: string, entry: Entry): string | undefined {
    const field = property.field ?? property.name
    const origin = entry.getOrigin?.(field) ?? getListOrigin(field, entry.content)
    if (!origin) return undefined
    const key = `${property.name}"${device}`
    const id = origin.id.length > 128 ? createHash('sha256').update(origin.id).digest('hex') : origin.id
    const previous = this.#origins.get(key) ?? id
    this.#origins.set(key, id)
    return previous === id ? undefined : origin.conflict
  }
}

/** If a field selects a list entry by index, returns that entry's name. */
function getListOrigin(field: string, content: unknown): Origin | undefined {
  const [, path] = INDEXED.exec(field) ?? []
  const item = path === undefined ? undefined : getField(content, path)
  const key = NAME_KEYS.find((candidate) => typeof getField(item, candidate) === 'string')
  if (key === undefined) return undefined
  const remedy = key === 'n' ? 'the SenML name as field' : `[${key}=NAME] in place of the index`
  return { id: getField(item, key) as string, conflict: `list entries with different names: use ${remedy}` }
}
