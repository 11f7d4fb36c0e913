// A cdk8s chart that inserts placeholders after synthesis. Synthesis would mangle them in non-string fields.
import { Chart, JsonPatch, type ApiObject } from 'cdk8s'
import type { Construct } from 'constructs'
import { renderTemplate } from './helm.ts'

export class TemplateChart extends Chart {
  readonly #fields = new Map<ApiObject, Record<string, unknown>>()
  readonly #items = new Map<ApiObject, Record<string, unknown[]>>()

  constructor(scope: Construct, id: string) {
    super(scope, id, { disableResourceNameHashes: true })
  }

  /** Sets fields by JSON pointer. The parent of each field must exist. */
  protected fill(object: ApiObject, fields: Record<string, unknown>): void {
    this.#fields.set(object, fields)
  }

  /** Appends items to lists, identified by JSON pointer. Applied after `fill`. */
  protected append(object: ApiObject, lists: Record<string, unknown[]>): void {
    this.#items.set(object, lists)
  }

  /** The chart's objects as YAML documents of a Helm template. */
  templates(): string {
    return this.apiObjects.map((object) => renderTemplate(this.#applyPatches(object))).join('---\n')
  }

  #applyPatches(object: ApiObject): object {
    const fields = Object.entries(this.#fields.get(object) ?? {})
    const patches = fields.map(([path, value]) => JsonPatch.add(path, value))
    const appended = Object.entries(this.#items.get(object) ?? {}).flatMap(([path, items]) =>
      items.map((item) => JsonPatch.add(`${path}/-`, item)),
    )
    return JsonPatch.apply(object.toJson(), ...patches, ...appended) as object
  }
}
