// The union of the leaf fields of several JSON objects, in order of first appearance.
import { type Field, isContainer, isFlattened } from '../common/nested-fields.ts'
import { checkColumnCount, checkNameCharacters } from '../common/typed-layout.ts'

interface Node {
  /** Set if the node is a field. */
  name?: string
  children?: Map<string, Node>
  /** Set if any content counts as known. */
  isOpen?: boolean
}

export class JsonFields {
  readonly fields: readonly Field[]
  readonly #byName = new Map<string, Field>()
  readonly #root: Node = {}
  /** The fields whose first value was null. */
  readonly #nulls: Node[] = []
  #characters = 0

  constructor(objects: readonly object[]) {
    for (const object of objects) if (!this.covers(object)) this.#add(object, this.#root, [])
    this.fields = this.#listFields(objects)
  }

  get names(): string[] {
    return this.fields.map(({ name }) => name)
  }

  /** Whether every leaf of the object is a known field. */
  covers(object: object): boolean {
    return covers(this.#root, object, 0)
  }

  /** Makes `covers` accept a list of any length at this path. */
  allowAnyLength(path: readonly string[]): void {
    const node = path.reduce<Node | undefined>((parent, key) => parent?.children?.get(key), this.#root)
    if (node) node.isOpen = true
  }

  /** Where a field has only nulls and lists, a null is a missing list. The list's elements take its position. */
  #listFields(objects: readonly object[]): Field[] {
    const lists = new Map(
      this.#nulls.filter(({ children }) => children?.has('0')).map((node) => [node.name, node]),
    )
    if (lists.size > 0) for (const object of objects) dropScalarFields(lists, this.#root, object)
    if (lists.size === 0) return [...this.#byName.values()]
    const names = [...this.#byName.keys()].flatMap((name) => {
      const list = lists.get(name)
      return list ? listNames(list) : name
    })
    return [...new Set(names)].flatMap((name) => (lists.has(name) ? [] : (this.#byName.get(name) ?? [])))
  }

  #add(value: unknown, node: Node, path: readonly string[]): void {
    if (isFlattened(value, path.length)) {
      if (Array.isArray(value)) checkColumnCount(value.length)
      const children = (node.children ??= new Map<string, Node>())
      for (const key in value) {
        const child = children.getOrInsert(key, {})
        this.#add(value[key], child, [...path, key])
      }
    } else if (node.name === undefined) {
      const name = path.join('.')
      node.name = name
      if (value === null) this.#nulls.push(node)
      this.#characters += name.length
      checkNameCharacters(this.#characters)
      checkColumnCount(this.#byName.set(name, { name, path }).size)
    }
  }
}

/** Removes from `lists` every field that has a non-null scalar in `value`. */
function dropScalarFields(lists: Map<Node['name'], Node>, node: Node | undefined, value: unknown): void {
  if (!node || value === null) return
  if (!isContainer(value)) lists.delete(node.name)
  else for (const key in value) dropScalarFields(lists, node.children?.get(key), value[key])
}

function listNames({ name, children }: Node): string[] {
  const inside = [...(children?.values() ?? [])].flatMap(listNames)
  return name === undefined ? inside : [name, ...inside]
}

function covers(node: Node | undefined, value: unknown, depth: number): boolean {
  if (node?.isOpen) return true
  if (!isFlattened(value, depth)) return node?.name !== undefined
  for (const key in value) if (!covers(node?.children?.get(key), value[key], depth + 1)) return false
  return true
}
