// Agents serve every model under its qualified name. A namespace has no dot, so the name is unambiguous.

export interface NamedModel {
  readonly namespace?: string | undefined
  readonly name: string
}

/** `<namespace>.<name>`. A manifest without a namespace is in `default`. */
export function qualifiedName({ namespace = 'default', name }: NamedModel): string {
  return `${namespace}.${name}`
}
