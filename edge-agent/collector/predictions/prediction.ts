// What a model predicts for one sample.

export interface Prediction {
  /** Zero-based class index, or the value of a single-output model. Always finite. */
  readonly level: number
  readonly name?: string | undefined
  /** Further fields of an event: an anomaly's score and threshold, or all steps of a forecast. */
  readonly details?: Readonly<Record<string, unknown>>
}
