/* Describes how a model's output is compared with labels. A plain supervised model has none of these fields. */
import type { OutputKind } from '../../data/output-kind.ts'

export interface Supervision {
  /** What the EdgeModel declares about the prediction. */
  readonly holds?: OutputKind
  /** The loss compares the output with (label − center) / width. */
  readonly scale?: { readonly center: number; readonly width: number }
  /** Set if some labels do not count. `value` is what a model with its own loss receives in their place. */
  readonly ignored?: { readonly value: number | undefined }
  /** For an autoencoder: the graph values that hold the preprocessed input and its reconstruction. */
  readonly reconstruction?: { readonly target: string; readonly output: string }
  /** Set for loss Model. The prepared model's output is then the per-sample loss. */
  readonly ownLoss?: OwnLoss
}

export interface OwnLoss {
  /** The graph inputs that take labels, in the order of the label columns. */
  readonly labels: readonly string[]
  /** The output that metrics compare with the first label input. `isNamed` is false if it was inferred. */
  readonly prediction?: { readonly name: string; readonly isNamed: boolean }
  /** Number of classes that the EdgeModel declares. */
  readonly classes?: number | undefined
  /** What the loss expects of a prediction with one number per label. Other stands for a risk score or a log rate, for example. */
  readonly expects?: 'Values' | 'Logits' | 'Other'
  /** Set if the only label input takes yes/no labels, and the loss is meaningless for a mask value such as 255. */
  readonly needsBinaryLabels?: boolean
}
