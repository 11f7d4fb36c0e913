// Interprets `--model`, which names a file or one of the models that `init` builds.
import { statSync } from 'node:fs'
import { note, type Remark } from '../decisions.ts'
import type { Proposal } from '../proposal.ts'

export type BuiltInModel = 'network' | 'linear' | 'trees'
export type ModelChoice = BuiltInModel | 'file'

/** A file of the same name wins, as it did before the names existed. A directory cannot be a model. */
export function chooseModel(flag: string | undefined): ModelChoice {
  if (flag === undefined) return 'network'
  if (flag !== 'trees' && flag !== 'linear') return 'file'
  return statSync(flag, { throwIfNoEntry: false })?.isDirectory() === false ? 'file' : flag
}

/** Throws if the model cannot learn the task. For the default model, it adds a note if trees would suit the task. */
export function checkChoice({ task }: Proposal, choice: ModelChoice): Remark[] {
  if (task === 'anomalies' && (choice === 'trees' || choice === 'linear'))
    throw new Error(
      `--model ${choice} needs a label to predict, so it cannot find anomalies; remove --model to use the built-in autoencoder`,
    )
  if (choice !== 'network' || (task !== 'classification' && task !== 'regression')) return []
  const evidence = 'on a table, boosted trees are usually more accurate than this network'
  return [
    note('model', evidence, {
      flag: 'start again with --model trees, or with --model linear for coefficients',
    }),
  ]
}
