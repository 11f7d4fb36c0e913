// A cdk8s chart that allows placeholders where cdk8s expects a number, map or list. Such fields are patched in after
// synthesis, which would otherwise mangle the placeholder.
import { Chart, JsonPatch, type ApiObject } from 'cdk8s'
import type { Construct } from 'constructs'
import { renderTemplate } from './helm.ts'

export class TemplateChart extends Chart {
  readonly #fields = new Map<ApiObject, Record<string, unknown>>()
  readonly #items = new Map<ApiObject, Record<string, unknown[]>>()

  constructor(scope: Construct, id: string) {
    super(scope, id, { disableResourceNameHashes: true })
  }

  /** @param fields values by JSON pointer; the parent of each must exist */
  protected fill(object: ApiObject, fields: Record<string, unknown>): void {
    this.#fields.set(object, fields)
  }

  /** @param lists items to append after `fill`, by the JSON pointer of their list */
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
