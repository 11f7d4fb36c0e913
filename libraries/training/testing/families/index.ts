/* Random test case generators. Every differentiable operator belongs to one family. */
import type { Family } from '../node-case.ts'
import { elementwise } from './elementwise.ts'
import { gathers } from './gathers.ts'
import { imageNormalizations } from './image-normalizations.ts'
import { dataMovement } from './data-movement.ts'
import { products } from './products.ts'
import { recurrent } from './recurrent.ts'
import { reductions } from './reductions.ts'
import { windows } from './convolutions.ts'

export const FAMILIES: readonly Family[] = [
  ...elementwise,
  ...reductions,
  ...products,
  ...dataMovement,
  ...gathers,
  ...imageNormalizations,
  ...windows,
  ...recurrent,
]
