// Kubernetes-style unions. `type` is the discriminator, and each type with parameters has its own member: `type:
// FedAvgM` allows only `fedAvgM: {…}`. The types come from the same tables that parse plans.
import * as z from 'zod'
import { type Row, withRule, type ChoiceTable, type TypeIn, listTypes } from '#training/choice.ts'
import { rule, type Rule } from './rules.ts'

/** The member name for a type: FedAvgM gives fedAvgM, SGD gives sgd, RMSProp gives rmsProp. */
export const memberName = (type: string): string =>
  type.replace(/^([A-Z]+(?=[A-Z][a-z]|$)|[A-Z])/, (start) => start.toLowerCase())

export const typeEnum = <T extends ChoiceTable>(table: T): z.ZodEnum<{ [Type in TypeIn<T>]: Type }> =>
  z.enum(listTypes(table))

/** Describes all types, such as "Int8 and Int4: unbiased rounding. TopK: the largest values." */
export function describeTypes(table: ChoiceTable): string {
  const groups: { names: string[]; meaning: string }[] = []
  for (const [name, { meaning }] of Object.entries(table)) {
    const last = groups.at(-1)
    if (meaning !== undefined && last?.meaning === meaning) last.names.push(name)
    else if (meaning !== undefined) groups.push({ names: [name], meaning })
  }
  return groups
    .map(({ names, meaning }) => `${names.join(names.length === 2 ? ' and ' : ', ')}: ${meaning}.`)
    .join(' ')
}

/** The member schemas of all types. Untyped, because only `flattenUnion` reads members by name. */
export function memberSchemas(table: ChoiceTable): object {
  return Object.fromEntries(
    typesWithMember(table).map((type) => {
      const { parameters, rule } = table[type] as Row
      const member = z.object(parameters)
      return [
        memberName(type),
        (rule ? withRule(member, rule) : member).optional().describe(`Settings for type ${type}.`),
      ]
    }),
  )
}

/** Rules that allow a member only if `type` matches. The member is required if it has mandatory parameters. */
export const memberRules = (table: ChoiceTable, types = typesWithMember(table)): Rule[] => [
  ...memberRequiresType(...types),
  ...typeRequiresMember(...types.filter((type) => !hasDefaults(table, type))),
]

export const typesWithMember = (table: ChoiceTable): string[] =>
  Object.keys(table).filter((type) => Object.keys(table[type]?.parameters ?? {}).length > 0)

/** Whether all parameters of the type are optional. */
export const hasDefaults = (table: ChoiceTable, type: string): boolean =>
  z.object(table[type]?.parameters ?? {}).safeParse({}).success

/** Rules that allow a member only if `type` matches that member. */
export const memberRequiresType = (...types: string[]): Rule[] =>
  types.map((type) => {
    const member = memberName(type)
    return rule(`!has(self.${member}) || self.type == '${type}'`, `${member} requires type ${type}`, {
      fieldPath: `.${member}`,
      value: 'self.type',
    })
  })

/** Rules that require the matching member when `type` is one of the given types. */
export const typeRequiresMember = (...types: string[]): Rule[] =>
  types.map((type) => {
    const member = memberName(type)
    return rule(
      `!has(self.type) || self.type != '${type}' || has(self.${member})`,
      `type ${type} requires ${member}`,
      { fieldPath: '.type', value: 'self.type' },
    )
  })

/** Converts a union to the form used in plans, with the parameters next to `type`. */
export function flattenUnion(choice: { readonly type: string }): { type: string } & Record<string, unknown> {
  const parameters = (choice as Record<string, unknown>)[memberName(choice.type)]
  return { type: choice.type, ...(parameters as object | undefined) }
}
