/* A local objective adds a term to each gradient. Vectors that are constant during a round are graph inputs. */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { Objective } from '../../configuration.ts'
import type { Trainable } from '../optimizers/gradient.ts'
import type { ConstantRole } from '../../manifest.ts'

export type ObjectiveOptions<Type extends Objective['type']> = Extract<Objective, { type: Type }>

export interface ObjectiveContext {
  builder: GraphBuilder
  /** Declares a graph input for this parameter's slice of a vector. `role` selects the vector. */
  constant: (parameter: Trainable, role: ConstantRole) => string
}

/** Returns the gradient including the objective's term. */
export type GradientRule = (parameter: Trainable) => string
