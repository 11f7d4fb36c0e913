// Evaluates CEL, with the Kubernetes quantity and list functions that our rules use.
import { Environment, type ParseResult } from '@marcbachmann/cel-js'
import { parseQuantity } from '../common/quantity.ts'

class Quantity {
  readonly value: number

  constructor(value: number) {
    this.value = value
  }

  static of(text: string): Quantity {
    const value = parseQuantity(text)
    if (value === undefined) throw new Error(`${JSON.stringify(text)} is not a quantity`)
    return new Quantity(value)
  }

  /** Tolerates rounding: 700m and 0.7 are equal but may parse to slightly different floats. */
  compareTo({ value }: Quantity): bigint {
    const rounding = 4 * Number.EPSILON * Math.max(Math.abs(this.value), Math.abs(value))
    return Math.abs(this.value - value) <= rounding ? 0n : BigInt(Math.sign(this.value - value))
  }
}

const environment = new Environment({ unlistedVariablesAreDyn: true })
  .registerType('Quantity', { ctor: Quantity, fields: {} })
  .registerFunction('list.indexOf(double): int', (list: unknown[], x: number) => BigInt(list.indexOf(x)))
  .registerFunction('list.lastIndexOf(double): int', (list: unknown[], x: number) =>
    BigInt(list.lastIndexOf(x)),
  )
  .registerFunction('list.sum(): int', (list: bigint[]) => list.reduce((sum, x) => sum + x, 0n))
  .registerFunction('isQuantity(string): bool', (text: string) => parseQuantity(text) !== undefined)
  .registerFunction('quantity(string): Quantity', (text: string) => Quantity.of(text))
  .registerFunction('Quantity.compareTo(Quantity): int', (a: Quantity, b: Quantity) => a.compareTo(b))
  .registerFunction(
    'Quantity.add(Quantity): Quantity',
    (a: Quantity, b: Quantity) => new Quantity(a.value + b.value),
  )

const programs = new Map<string, ParseResult>()

/** Throws if the expression is invalid or does not fit the values. */
export function evaluate(expression: string, values: { self: unknown; oldSelf?: unknown }): unknown {
  const program = programs.get(expression) ?? environment.parse(expression)
  programs.set(expression, program)
  return program(values)
}
