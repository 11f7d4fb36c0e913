/** An event reported by a simulated participant or agent. */
export interface NodeEvent {
  readonly kind: 'train' | 'accepted' | 'evaluated' | 'desired' | 'serving' | 'error'
  readonly node: string
  /** The round number in a training event, or the model version in a `serves` event. */
  readonly number: number
  /** Error text for `trouble` events. */
  readonly detail: string
  /** Unix time. */
  readonly atMs: number
}
