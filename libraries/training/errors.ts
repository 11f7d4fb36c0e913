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
  readonly #what: string

  constructor(step: number, what: string, note?: string) {
    const remedy = `${note === undefined ? '' : `${note}; otherwise `}a smaller learning rate or scaled inputs would help`
    super(`training diverged at step ${step}: ${what}; ${remedy}`)
    this.step = step
    this.#what = what
  }

  /** Returns the error with the compiler's advice for this model (onnx/divergence-note.ts). */
  withNote(note: string | undefined): TrainingDiverged {
    return note === undefined ? this : new TrainingDiverged(this.step, this.#what, note)
  }
}
