/** An event reported by a simulated participant or agent. */
export interface NodeEvent {
  readonly kind: 'train' | 'accepted' | 'evaluated' | 'desired' | 'serving' | 'error'
  readonly node: string
  /** The round for training events, or the model version for `serves`. */
  readonly number: number
  /** Error text for `trouble` events. */
  readonly detail: string
  /** Unix time. */
  readonly atMs: number
}
