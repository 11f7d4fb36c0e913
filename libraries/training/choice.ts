// Builds configuration and plan schemas for tagged unions, such as losses and codecs. Each union is defined by a table
// with one row per type. For Kubernetes manifests, see crds/common/unions.ts.
import * as z from 'zod'

type Shape = z.core.$ZodShape

/** A constraint other than a bound. Plans are checked by the `holds` function, manifests by the `cel` rule. */
export interface Rule {
  readonly cel: string
  readonly holds: (value: never) => boolean
  readonly message: string
  /** The invalid parameter. If absent, the error refers to the whole value. */
  readonly field?: string
}

export interface Row<Parameters extends Shape = Shape> {
  /** Appended to the description of the manifest's `type` field. Adjacent types with equal text are grouped. */
  readonly meaning?: string
  /** Parameter schemas, including bounds, defaults and descriptions. */
  readonly parameters: Parameters
  readonly rule?: Rule
}

export type ChoiceTable = Readonly<Record<string, Row>>
export type TypeIn<T extends ChoiceTable> = keyof T & string
export const listTypes = <T extends ChoiceTable>(table: T): TypeIn<T>[] => Object.keys(table)

type Fields<T extends ChoiceTable, Type extends TypeIn<T>, Common> = z.ZodObject<
  { type: z.ZodLiteral<Type> } & T[Type]['parameters'] & Common,
  z.core.$strict
>
type Output<T extends ChoiceTable, Common> = {
  [Type in TypeIn<T>]: z.output<Fields<T, Type, Common>>
}[TypeIn<T>]
type Input<T extends ChoiceTable, Common> = {
  [Type in TypeIn<T>]: z.input<Fields<T, Type, Common>>
}[TypeIn<T>]

/** Builds the plan schema. A type's own parameters and the `common` parameters are siblings of `type`. */
export function choiceSchema<T extends ChoiceTable, Common = unknown>(
  table: T,
  common?: Common & Shape,
): z.ZodType<Output<T, Common>, Input<T, Common>> {
  const options = Object.entries(table).map(([type, { parameters, rule }]) => {
    const fields = z.strictObject({ type: z.literal(type), ...parameters, ...common })
    return rule ? withRule(fields, rule) : fields
  })
  const union: unknown = z.discriminatedUnion('type', options as [(typeof options)[0]])
  return union as z.ZodType<Output<T, Common>, Input<T, Common>>
}

/** Adds the rule to the schema, both as a zod refinement and as CEL metadata for the CRD. */
export function withRule<S extends z.ZodType>(schema: S, { cel, holds, message, field }: Rule): S {
  const fieldPath = field === undefined ? {} : { fieldPath: `.${field}` }
  return schema
    .refine(holds as (value: unknown) => boolean, {
      error: message,
      ...(field !== undefined && { path: [field] }),
    })
    .meta({ cel: [{ rule: cel, message, ...fieldPath }] })
}
