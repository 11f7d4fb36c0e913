// A manifest's fields with their comments.

export interface Commented<Fields> {
  readonly fields: Fields
  /** The comment for each field, keyed by its path, such as `training.loss` or `inputs.0.columns.2`. */
  readonly comments: Readonly<Record<string, string>>
}
