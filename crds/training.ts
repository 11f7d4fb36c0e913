// How a FederatedRound's nodes train and how the merged model is evaluated on them.
import { z } from 'zod'
import { ADAPTER_FIELDS, Device, GradientClipping, LOSSES } from '#training/configuration.ts'
import { Quantity } from './kubernetes.ts'
import { meaningsOf, memberRules, membersOf, typesOf } from './members.ts'
import { Optimizer } from './optimizer.ts'
import { Schedule } from './schedule.ts'
import { rule, seconds, validations } from './rules.ts'

const Loss = z
  .object({ type: typesOf(LOSSES).describe(meaningsOf(LOSSES)), ...membersOf(LOSSES) })
  .meta(validations(...memberRules(LOSSES)))
  .describe('What training minimises, as the mean over the samples of a batch.')

export const Training = z
  .object({
    loss: Loss,
    optimizer: Optimizer,
    schedule: Schedule,
    epochs: z
      .int()
      .min(1)
      .max(1000)
      .default(1)
      .describe("Passes over a node's training samples in one round."),
    classWeights: z
      .enum(['Equal', 'Balanced'])
      .optional()
      .describe(
        "What a sample counts. Balanced: every class counts the same all together, so that rare ones are learnt, too; the EdgeModel's outputs declare the classes, and nodes say before the first round how many samples of each they have. Default: Equal.",
      ),
    gradientClipping: z
      .object(GradientClipping.shape)
      .describe('Keeps the gradient of a step in bounds.')
      .optional(),
    output: z
      .string()
      .min(1)
      .max(512)
      .optional()
      .describe(
        'Output of the model that is trained and evaluated; may be left out where there is one. What the others alone need stays as it is, and published versions keep all outputs.',
      ),
    frozenParameters: z
      .array(z.string().min(1).max(256))
      .min(1)
      .max(256)
      .meta({ 'x-kubernetes-list-type': 'set' })
      .optional()
      .describe(
        'Parameters of the model that keep their value: names of initializers or those in the framework, or patterns in which * stands for any characters, such as body.* for a layer.',
      ),
    adapters: z
      .object(ADAPTER_FIELDS)
      .describe(
        'Fine-tunes a large model: only small adapters learn and travel. Nodes fetch the other weights once, and published versions have the adapters merged in.',
      )
      .optional(),
    memoryLimit: Quantity.optional().describe(
      'Memory that training may take beside the samples and the process itself, for example 64Mi. The compiler chooses a plan that stays below: one step a call, activations computed again, the batch in parts. A model that no plan brings below is refused.',
    ),
    batchSize: z.int().min(1).max(65536).default(32).describe('Samples of one optimiser step.'),
    threads: z
      .int()
      .min(1)
      .max(64)
      .default(1)
      .describe(
        'Processor threads that a training pod computes with; template.resources should ask for as many CPUs. Where a step is long enough, each thread computes the gradients of a part of the batch; with BatchNormalization that learns, or gradientClipping, the threads share out the single operators instead, which saves less. The same number gives the same bits.',
      ),
    device: Device.optional().describe(
      'What nodes train on. GPU: a node without a working one fails. Auto: each node tries a few steps on both, and takes the faster. Pods get a GPU by template.resources and template.runtimeClassName. Default: CPU.',
    ),
    seed: z
      .int()
      .min(0)
      .max(2147483647)
      .default(0)
      .describe(
        'Seed of everything drawn in the campaign: participants, shuffles, dropout, the Random split.',
      ),
  })
  .meta(
    validations(
      rule(
        '!has(self.adapters) || !has(self.frozenParameters)',
        'adapters freeze everything but adapters.alsoTrain: leave frozenParameters out',
        { fieldPath: '.frozenParameters' },
      ),
    ),
  )
  .describe('How nodes train. Cannot be changed.')

export const Evaluation = z
  .object({
    holdoutFraction: z
      .number()
      .gt(0)
      .lt(1)
      .default(0.2)
      .describe(
        "Fraction of a node's samples that it never trains on; the merged model is evaluated on them after each round.",
      ),
    split: z
      .enum(['Tail', 'Random'])
      .default('Tail')
      .describe(
        'Tail: the last rows are held out, right for time series: those of the newest times, where the data set names a column of times. Random: rows drawn with the seed.',
      ),
    deadlineSeconds: seconds(1, 86400)
      .default(120)
      .describe('Seconds that a round waits for evaluations after merging; metrics are of those that came.'),
  })
  .prefault({})
  .describe(
    'Federated evaluation: each node measures the merged model on samples that stay there. Cannot be changed.',
  )
