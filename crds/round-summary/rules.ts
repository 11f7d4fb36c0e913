// Every form of a finished round is a table with one rule per field, so a new field does not compile until each form
// maps or omits it. The output has the order of the table.
const OMITTED = Symbol('omitted')
type Omission = typeof OMITTED

const fill = <Field extends string, Rule>(fields: Field[], rule: Rule) =>
  Object.fromEntries(fields.map((field) => [field, rule])) as Record<Field, Rule>

export const keep = <Field extends string>(...fields: Field[]): Record<Field, true> => fill(fields, true)

export const omit = <Field extends string>(_reason: string, ...fields: Field[]): Record<Field, Omission> =>
  fill(fields, OMITTED)

/** The rules of a form that keeps the names of the fields. A function converts a value that is present. */
export type Selection<Round> = {
  readonly [Field in keyof Round]-?: true | Omission | ((value: NonNullable<Round[Field]>) => Round[Field])
}
export type Omitted<Rules> = {
  [Field in keyof Rules]: Rules[Field] extends Omission ? Field : never
}[keyof Rules]

export function selectFields<Round, Rules extends Selection<Round>>(
  round: Round,
  rules: Rules,
): Omit<Round, Omitted<Rules>> {
  const entries = Object.entries<true | Omission | ((value: never) => unknown)>(rules).flatMap(
    ([field, rule]) => {
      const value = round[field as keyof Round]
      return value === undefined || rule === OMITTED
        ? []
        : [[field, rule === true ? value : rule(value as never)]]
    },
  )
  return Object.fromEntries(entries) as Omit<Round, Omitted<Rules>>
}

/** A mask for zod's `omit`. */
export function listOmitted<Rules extends object>(rules: Rules): Record<Omitted<Rules>, true> {
  const fields = Object.entries(rules).flatMap(([field, rule]) => (rule === OMITTED ? field : []))
  return fill(fields, true) as Record<Omitted<Rules>, true>
}

/** The rules of an export. A string renames the field, and an object lists the columns that the field becomes. */
type Columns<Round, Cell> = {
  readonly [Field in keyof Required<Round>]:
    | (Round[Field] extends Cell ? true | string : never)
    | Omission
    | Readonly<Record<string, Cell>>
}

export function toColumns<Round, Cell>(
  round: Partial<Round>,
  rules: Columns<Round, Cell>,
): Record<string, Cell> {
  const entries = Object.entries<true | string | Omission | object>(rules).flatMap(([field, rule]) => {
    if (typeof rule === 'object') return Object.entries(rule)
    return rule === OMITTED ? [] : [[rule === true ? field : rule, round[field as keyof Round]]]
  })
  return Object.fromEntries(entries) as Record<string, Cell>
}
