/*
 * Errors thrown by training/. ModelError means that the model file or the configuration is invalid. Its message names
 * the field or operator, the value and the remedy, and can be shown to the user as is. TrainingDiverged means that
 * training failed numerically on valid input.
 */

export class ModelError extends Error {
  override readonly name = 'ModelError'
}

export class TrainingDiverged extends Error {
  override readonly name = 'TrainingDiverged'
  /** The 1-based step whose result is not finite. */
  readonly step: number

  constructor(step: number, what: string) {
    super(`training diverged at step ${step}: ${what}; a smaller learning rate or scaled inputs would help`)
    this.step = step
  }
}
