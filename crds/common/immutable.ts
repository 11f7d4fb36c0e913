// Builds the CEL rules for immutable fields. The API server compares them after it has filled in the defaults.
import { type Rule, rule } from './rules.ts'

/** The immutable fields of a spec. The value is a CEL expression under which two different values mean the same, or ''. */
export type ImmutableFields = Readonly<Record<string, string>>

/** The rules apply to the whole object. They reject adding, changing and removing a field, or anything inside it. */
export function buildImmutableRules(kind: string, fields: ImmutableFields = {}): Rule[] {
  return Object.entries(fields).map(([name, isEquivalent]) => {
    const now = `self.spec.${name}`
    const before = `oldSelf.spec.${name}`
    const cases = [
      `has(${now}) && has(${before}) && ${now} == ${before}`,
      isEquivalent || `!has(${now}) && !has(${before})`,
    ]
    return rule(`(${cases.join(') || (')})`, `${name} cannot be changed: create another ${kind}`, {
      fieldPath: `.spec.${name}`,
    })
  })
}
