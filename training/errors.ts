/*
 * ModelError means that the model file or configuration is invalid. Its message tells the user the field, the value and
 * a remedy. TrainingDiverged means that training failed numerically on valid input.
 */

export class ModelError extends Error {
  override readonly name = 'ModelError'
}

export class TrainingDiverged extends Error {
  override readonly name = 'TrainingDiverged'
  /** The number of the step that produced NaN or infinity. Steps are numbered from 1. */
  readonly step: number

  constructor(step: number, what: string) {
    super(`training diverged at step ${step}: ${what}; a smaller learning rate or scaled inputs would help`)
    this.step = step
  }
}
