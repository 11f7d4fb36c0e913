// The union of the leaf fields of several JSON objects, in order of first appearance.
import { type Field, isFlattened } from '../common/nested-fields.ts'
import { checkColumnCount, checkNameCharacters } from '../common/typed-layout.ts'

interface Node {
  isField: boolean
  children?: Map<string, Node>
}

export class JsonFields {
  readonly fields: readonly Field[]
  readonly #byName = new Map<string, Field>()
  readonly #root: Node = { isField: false }
  /** The fields whose first value was null. */
  readonly #nulls = new Map<string, Node>()
  #characters = 0

  constructor(objects: readonly object[]) {
    for (const object of objects) if (!this.covers(object)) this.#add(object, this.#root, [])
    // A null stands for a missing list, not for another column.
    for (const [name, { children }] of this.#nulls) if (children?.has('0')) this.#byName.delete(name)
    this.fields = [...this.#byName.values()]
  }

  get names(): string[] {
    return [...this.#byName.keys()]
  }

  /** Whether every leaf of the object is a known field. */
  covers(object: object): boolean {
    return covers(this.#root, object, 0)
  }

  #add(value: unknown, node: Node, path: readonly string[]): void {
    if (isFlattened(value, path.length)) {
      if (Array.isArray(value)) checkColumnCount(value.length)
      const children = (node.children ??= new Map<string, Node>())
      for (const key in value) {
        const child = children.get(key) ?? { isField: false }
        children.set(key, child)
        this.#add(value[key], child, [...path, key])
      }
    } else if (!node.isField) {
      node.isField = true
      const name = path.join('.')
      if (value === null) this.#nulls.set(name, node)
      this.#characters += name.length
      checkNameCharacters(this.#characters)
      checkColumnCount(this.#byName.set(name, { name, path }).size)
    }
  }
}

function covers(node: Node | undefined, value: unknown, depth: number): boolean {
  if (!isFlattened(value, depth)) return node?.isField === true
  for (const key in value) if (!covers(node?.children?.get(key), value[key], depth + 1)) return false
  return true
}
