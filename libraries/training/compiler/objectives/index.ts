/* A strategy's local objective adds a term to the gradient before clipping and weight decay are applied. */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { Objective } from '../../configuration.ts'
import type { Trainable } from '../optimizers/gradient.ts'
import type { Constant } from '../../manifest.ts'
import { fedDyn } from './fed-dyn.ts'
import type { GradientRule, ObjectiveContext } from './objective.ts'
import { proximal } from './proximal.ts'
import { scaffold } from './scaffold.ts'

export interface LocalObjective {
  /** The parameters, each with the gradient of the whole objective. */
  trainable: Trainable[]
  constants: Constant[]
}

export function emitObjective(
  builder: GraphBuilder,
  objective: Objective,
  trainable: readonly Trainable[],
): LocalObjective {
  const constants: Constant[] = []
  const rule = selectRule(objective, {
    builder,
    constant: ({ name: parameter, shape }, role) => {
      const name = builder.input(`${parameter}.${role}`, shape)
      constants.push({ name, role, parameter, shape: [...shape] })
      return name
    },
  })
  return { trainable: trainable.map((entry) => ({ ...entry, gradient: rule(entry) })), constants }
}

function selectRule(objective: Objective, context: ObjectiveContext): GradientRule {
  switch (objective.type) {
    case 'Plain':
      return ({ gradient }) => gradient
    case 'Proximal':
      return proximal(objective, context)
    case 'Scaffold':
      return scaffold(context)
    case 'FedDyn':
      return fedDyn(objective, context)
  }
}
