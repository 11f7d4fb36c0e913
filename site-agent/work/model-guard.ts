// Enforces the owner's rules on model versions inside the agent, and reports which are active or await acceptance.
import { getClassNames } from '#answers/outputs/class-names.ts'
import type { ActiveModel, Catalog } from '#edge-agent/model-server/install/catalog.ts'
import type { VersionGuard } from '#edge-agent/model-server/install/version-guard.ts'
import type { ModelName } from '#edge-agent/model-server/store/verify.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { qualifiedName } from '#federation/model-name.ts'
import { listInputs, mergeInputs } from '#training/data/inputs.ts'
import { memoize } from '#util/memoize.ts'
import {
  type ActiveVersion,
  type AgentRules,
  type CommandRule,
  type ServedVersions,
  type VersionSummary,
  findObjection,
  isHeld,
} from '../collection/rules.ts'

export class ModelGuard implements VersionGuard {
  readonly socket: string
  #rules: AgentRules
  #changes = new AbortController()
  #catalog: Catalog | undefined
  readonly #waiting = new Map<string, ModelVersionManifest>()

  constructor(rules: AgentRules, socket: string) {
    this.#rules = rules
    this.socket = socket
  }

  get changed(): AbortSignal {
    return this.#changes.signal
  }

  setRules(rules: AgentRules): void {
    const before = this.#changes
    this.#rules = rules
    this.#changes = new AbortController()
    before.abort()
  }

  watch(catalog: Catalog): void {
    this.#catalog = catalog
  }

  holds(installed: ModelVersionManifest, next?: ModelVersionManifest): boolean {
    const rule = this.#findRule(installed) ?? {}
    const isWaiting = isHeld(rule, installed.model.digest, next?.model.digest)
    if (!next) return isWaiting
    if (isWaiting) this.#waiting.set(qualifiedName(next), next)
    else this.#waiting.delete(qualifiedName(next))
    return isWaiting
  }

  keeps(installed: ModelVersionManifest): boolean {
    return this.#rules.assigned.includes(installed.uid ?? '') || this.holds(installed)
  }

  /** Whether `serving` may drive actuators. `path` must be NAMESPACE.NAME, as a bare NAME could match another model. */
  admits(path: string, serving: ActiveModel): boolean {
    const rule = path === qualifiedName(serving.manifest) && this.#findRule(serving.manifest)
    return rule ? findObjection(rule, describeActive(serving)) === undefined : false
  }

  report(): ServedVersions {
    const models = (this.#catalog?.report() ?? []).filter((model) => this.#findRule(model))
    return Object.fromEntries(
      models.map((model) => {
        const serving = this.#catalog?.serving(model)
        const next = this.#waiting.get(qualifiedName(model))
        const waiting = next?.version === model.details?.preparedVersion ? next : undefined
        return [
          qualifiedName(model),
          { active: serving && describeActive(serving), waiting: waiting && summarize(waiting) },
        ]
      }),
    )
  }

  /** A plain object is safe for this lookup: a qualified name has a dot, so it cannot be a key such as `toString`. */
  #findRule(model: ModelName): CommandRule | undefined {
    return this.#rules.commanding[qualifiedName(model)]
  }
}

function summarize({ version, model, created, metrics, participants }: ModelVersionManifest): VersionSummary {
  return { version, digest: model.digest, created, metrics, participants }
}

const describeActive = memoize(({ manifest, thread, personal }: ActiveModel): ActiveVersion => {
  const { data } = thread.description
  const { columns = [], window } = mergeInputs(listInputs(data))
  return {
    ...summarize(manifest),
    declared: {
      columns: columns.map(({ name }) => name),
      rows: window?.rows ?? 1,
      classes: [...(getClassNames(data) ?? [])],
    },
    isPersonalized: (personal?.round ?? 0) > 0,
  }
})
