/* Unary math functions. Step functions have zero gradient and are in logic.ts. */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { Operator } from '../common/operator.ts'
import { unary } from './unary.ts'

const square = (builder: GraphBuilder, value: string): string => builder.add('Mul', [value, value])

/** 2 / √π, the slope of Erf at 0. */
const ERF_SLOPE = 2 / Math.sqrt(Math.PI)

/** 1 + sign · x² */
const onePlusSquare = (builder: GraphBuilder, x: string, sign: 1 | -1 = 1): string =>
  builder.add(sign === 1 ? 'Add' : 'Sub', [builder.scalar(1), square(builder, x)])

const root = (builder: GraphBuilder, value: string): string => builder.add('Sqrt', [value])

export const pointwise: Record<string, Operator> = {
  Neg: unary(({ dy, builder }) => builder.add('Neg', [dy])),
  Abs: unary(({ dy, x, builder }) => builder.add('Mul', [dy, builder.add('Sign', [x])])),
  Exp: unary(({ dy, y, builder }) => builder.add('Mul', [dy, y])),
  Log: unary(({ dy, x, builder }) => builder.add('Div', [dy, x])),
  Sqrt: unary(({ dy, y, builder }) => {
    const half = builder.add('Mul', [dy, builder.scalar(0.5)])
    return builder.add('Div', [half, y])
  }),
  Reciprocal: unary(({ dy, y, builder }) => {
    return builder.add('Neg', [builder.add('Mul', [dy, square(builder, y)])])
  }),
  Erf: unary(({ dy, x, builder }) => {
    const bell = builder.add('Exp', [builder.add('Neg', [square(builder, x)])])
    return builder.add('Mul', [dy, builder.add('Mul', [bell, builder.scalar(ERF_SLOPE)])])
  }),
  Sin: unary(({ dy, x, builder }) => builder.add('Mul', [dy, builder.add('Cos', [x])])),
  Cos: unary(({ dy, x, builder }) => {
    return builder.add('Neg', [builder.add('Mul', [dy, builder.add('Sin', [x])])])
  }),
  Tan: unary(({ dy, y, builder }) => builder.add('Mul', [dy, onePlusSquare(builder, y)])),
  Asin: unary(({ dy, x, builder }) => builder.add('Div', [dy, root(builder, onePlusSquare(builder, x, -1))])),
  Acos: unary(({ dy, x, builder }) => {
    const slope = root(builder, onePlusSquare(builder, x, -1))
    return builder.add('Neg', [builder.add('Div', [dy, slope])])
  }),
  Atan: unary(({ dy, x, builder }) => builder.add('Div', [dy, onePlusSquare(builder, x)])),
  Sinh: unary(({ dy, x, builder }) => builder.add('Mul', [dy, builder.add('Cosh', [x])])),
  Cosh: unary(({ dy, x, builder }) => builder.add('Mul', [dy, builder.add('Sinh', [x])])),
  Asinh: unary(({ dy, x, builder }) => builder.add('Div', [dy, root(builder, onePlusSquare(builder, x))])),
  Acosh: unary(({ dy, x, builder }) => {
    const slope = root(builder, builder.add('Sub', [square(builder, x), builder.scalar(1)]))
    return builder.add('Div', [dy, slope])
  }),
  Atanh: unary(({ dy, x, builder }) => builder.add('Div', [dy, onePlusSquare(builder, x, -1)])),
}
