// spec.training.optimizer of a FederatedRound. Parameters and defaults come from training/.
import * as z from 'zod'
import { OPTIMIZERS } from '#training/configuration.ts'
import { describeTypes, memberRules, memberSchemas, typeEnum } from '../common/unions.ts'
import { validations } from '../common/rules.ts'

export const Optimizer = z
  .object({
    type: typeEnum(OPTIMIZERS)
      .default('SGD')
      .describe(
        `SGD, Adam (Kingma and Ba 2015), AdamW (Loshchilov and Hutter 2019), Adagrad (Duchi et al. 2011) and RMSProp follow torch.optim; ${describeTypes(OPTIMIZERS)}`,
      ),
    learningRate: z.number().gt(0).max(1000).default(0.01).describe('Step size.'),
    ...memberSchemas(OPTIMIZERS),
  })
  .meta(validations(...memberRules(OPTIMIZERS)))
  .prefault({})
  .describe('Optimizer for local training. Its state is reset each round and never leaves the node.')
