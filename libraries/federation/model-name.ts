// Agents serve every model under its qualified name. A namespace has no dot, so the name is unambiguous.

export interface NamedModel {
  readonly namespace?: string | undefined
  readonly name: string
}

/** `<namespace>.<name>`. A manifest without a namespace is in `default`. */
export function qualifiedName({ namespace = 'default', name }: NamedModel): string {
  return `${namespace}.${name}`
}

type Aged = NamedModel & { readonly createdUnixMs?: number | undefined }

/** Sorts the model that gets a shared short name first. Kubernetes records creation times in whole seconds. */
export function compareAge(one: Aged, other: Aged): number {
  const byName = qualifiedName(one) < qualifiedName(other) ? -1 : 1
  return (one.createdUnixMs ?? 0) - (other.createdUnixMs ?? 0) || byName
}
